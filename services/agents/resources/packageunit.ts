/** The units by which systemd would also run the server of an agent or a script, as packages arrange (R15). */
import { rmSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import type { Resource } from "../../port.ts";
import { footprintOf } from "../../resources.ts";
import { startedUnits, stopTiedUnits, tieToPermit } from "../blockedunits.ts";
import { filesOf } from "../files.ts";
import { enabledUnits, namesIn } from "../storage/kernelfiles.ts";
import type { ResourceAgent } from "./agent.ts";

/** Where the unit does not have the agent's name, or the agent has no server. */
const UNITS: ReadonlyMap<string, readonly string[]> = new Map<string, readonly string[]>([
  ["apache", ["apache2", "httpd"]],
  ["dhcpd", ["dhcpd", "isc-dhcp-server"]],
  ["mysql", ["mysql", "mysqld", "mariadb"]],
  ["nagios", ["nagios", "nagios4"]],
  ["pgsql", ["postgresql"]],
  ["redis", ["redis", "redis-server"]],
  ["rsyncd", ["rsync", "rsyncd"]],
  ["tomcat", ["tomcat", "tomcat9", "tomcat10", "tomcat11"]],
  ["zabbixserver", ["zabbix-server"]],
  ...["anything", "delay", "dummy", "mailto"].map((agent) => [agent, []] as const),
]);
/** These only pull in the instances of their template, which start even if they themselves are skipped. */
const UMBRELLAS = ["postgresql", "postfix", "openvpn"];

const POSTGRESQL = /^\/(?:etc|var\/lib)\/postgresql\/([\d.]+)\/([\w.]+)(\/|$)/;
/** The packages' own settings and data, which guides often spell out. */
const USUAL_PATHS = [
  /^\/etc\/(apache2|asterisk|dovecot|haproxy|kamailio|nginx|proftpd|redis|squid)\/\1\.(conf|cfg)$/,
  /^\/etc\/(httpd\/conf\/httpd|(bind\/)?named|dhcp\/dhcpd|rsyncd|vsftpd|redis)\.conf$/,
  /^\/etc\/((mysql\/)?my\.cnf|mysql\/mariadb\.cnf|postfix\/?|ldap\/slapd\.d\/?)$/,
  /^\/var\/lib\/(mysql|pgsql\/data|tomcat\d*)\/?$/,
  POSTGRESQL,
];

/** Without `.service`. */
export function packageUnitsOf(resource: Resource): readonly string[] {
  const { kind, subject } = resource;
  if (kind === "lsb") return /^(\/etc\/init\.d\/)?[^/]+$/.test(subject) ? [basename(subject, ".sh")] : [];
  if (kind !== "ocf") return [];
  const agent = subject.replace(/.*:/, "").toLowerCase();
  return UNITS.get(agent) ?? (footprintOf(resource) === "processes" ? [agent] : []);
}

/** The paths of the enabled units, and the names of the enabled init scripts. */
export function startedAtBoot(): string[] {
  const links = [..."S2345"].flatMap((level) => namesIn(`/etc/rc${level}.d`));
  return [...enabledUnits(), ...links.flatMap((link) => /^S\d\d(.*?)(?:\.sh)?$/.exec(link)?.[1] ?? [])];
}

export const enabledUnitOf = (resource: Resource, enabled: readonly string[]): string | undefined =>
  packageUnitsOf(resource).find((unit) => enabled.some((path) => basename(path, ".service") === unit));

/** With settings of its own, the member may be a second instance beside the unit's. */
export function mayBeAnotherInstance({ parameters }: Resource): boolean {
  const paths = Object.entries(parameters).flatMap(([key, path]) =>
    /conf|data|catalina_base/.test(key) ? path : [],
  );
  return paths.length > 0 && !paths.some((path) => USUAL_PATHS.some((usual) => usual.test(path)));
}

export function unitsToReserve(resource: Resource): string[] {
  if (mayBeAnotherInstance(resource)) return [];
  const { config = "", pgdata = "" } = resource.parameters;
  const [, version, cluster] = POSTGRESQL.exec(config) ?? POSTGRESQL.exec(pgdata) ?? [];
  if (cluster !== undefined) return [`postgresql@${version}-${cluster}`];
  // A script's arguments choose among the instances.
  if (resource.args.length > 0) return [...packageUnitsOf(resource)];
  return packageUnitsOf(resource).flatMap((unit) => (UMBRELLAS.includes(unit) ? [unit, `${unit}@`] : unit));
}

export function withPackageUnits(resource: Resource, agent: ResourceAgent): ResourceAgent {
  const units = unitsToReserve(resource);
  if (units.length === 0) return agent;
  const isOwn = (started: string): boolean =>
    units.some((unit) => started.startsWith(unit.endsWith("@") ? unit : `${unit}.service`));
  return {
    ...agent,
    async objection(operation) {
      for (const unit of units) tieToPermit(`${unit}.service`, resource, operation);
      return (await agent.objection?.(operation)) ?? null;
    },
    async start(operation) {
      const { starting, direct } = filesOf(operation.runtimeDirectory, operation.name);
      rmSync(direct, { force: true });
      writeFileSync(starting, "", { mode: 0o600 });
      await agent.start(operation).finally(() => rmSync(starting, { force: true }));
      // The unit's start would fail beside that server, and its cleanup would stop it.
      if (!startedUnits().some(isOwn)) writeFileSync(direct, "", { mode: 0o600 });
    },
    stop: (operation) => agent.stop(operation).finally(() => stopTiedUnits(operation)),
  };
}
