/** Pings and neighbour questions as whole frames, IPv4 and IPv6. Parsers never throw. */
import { ipText, macBytes, macText } from "./ipv4.ts";
import { familyOf, ip6Bytes, ip6Text } from "./ipv6.ts";
import { buildQuestion, checksum, ETH_P_IPV6, parseNeighbour } from "./nd.ts";
import { arpQuestion, buildEchoFrame, ETH_P_IP, parseArp, parseEchoReply } from "./packet.ts";

export interface Station {
  readonly mac: string;
  readonly ip: string;
}

/** Asks who has `ip`. The host that has it also learns `from`. */
export const questionFrame = (from: Station, ip: string): Buffer =>
  (familyOf(ip) === 4 ? arpQuestion : buildQuestion)(from.mac, from.ip, ip);

export function pingFrame(to: Station, from: Station): Buffer {
  if (familyOf(to.ip) === 4) return buildEchoFrame(to, from);
  const [source, destination] = [ip6Bytes(from.ip), ip6Bytes(to.ip)];
  const echo = Buffer.from([128, 0, 0, 0, 0, 0, 0, 0]);
  echo.writeUInt16BE(checksum(source, destination, echo), 2);
  const header = Buffer.from([0x86, 0xdd, 0x60, 0, 0, 0, 0, echo.length, 58, 64]);
  return Buffer.concat([macBytes(to.mac), macBytes(from.mac), header, source, destination, echo]);
}

export function parsePingReply(frame: Buffer): { readonly from: string; readonly to: Station } | null {
  const type = frame.length < 42 ? 0 : frame.readUInt16BE(12);
  if (type === ETH_P_IP) {
    const reply = parseEchoReply(frame.subarray(14));
    return reply && { from: reply.from, to: { mac: macText(frame), ip: ipText(frame.subarray(30, 34)) } };
  }
  if (type !== ETH_P_IPV6 || frame[20] !== 58 || frame[54] !== 129) return null;
  return {
    from: ip6Text(frame.subarray(22, 38)),
    to: { mac: macText(frame), ip: ip6Text(frame.subarray(38, 54)) },
  };
}

/** The address that the frame's sender says it has. A probe has the address 0.0.0.0 or ::. */
export function parseClaim(frame: Buffer): Station | null {
  const arp = parseArp(frame);
  if (arp !== null) return { mac: arp.senderMac, ip: arp.senderIp };
  const said = parseNeighbour(frame);
  return (
    said && { mac: said.mac ?? said.from, ip: said.type === "advertisement" ? said.targetIp : said.sourceIp }
  );
}
