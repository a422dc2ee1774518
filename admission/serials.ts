/** The serial numbers of nodes' certificates grow with each issue, so one number revokes all earlier ones (K4). */

/** Of such a serial number, in hex. Releases before 0.6.0 made shorter ones, at random. */
export const ORDERED_DIGITS = 30;

/** Both are upper-case hex. */
export function isSuperseded(serial: string, least: string | undefined): boolean {
  if (least === undefined) return false;
  return serial.length === least.length ? serial < least : serial.length < least.length;
}
