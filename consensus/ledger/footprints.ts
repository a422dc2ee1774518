/** What a resource leaves on a machine, as far as its name tells. */
import type { Resource } from "./resources.ts";

/** The service guard ends `processes`. It cannot end `storage`, and perhaps not what is `unknown`. */
export type Footprint = "processes" | "storage" | "unknown";

const names = (text: string): ReadonlySet<string> => new Set(text.split(/\s+/));

/** Agents of any provider, and scripts. A virtual machine writes to its disks. */
const STORAGE = names(`aoetarget clvm crypt cryptdisks ctdb datadisk drbd drbddisk drbdupper evmsscc
  exportfs filesystem icp iscsi iscsi-target iscsilogicalunit iscsitarget linuxscsi lvm lvm-activate lvm2
  manageraid mdadm-raid mdraid mpathpersist nfs nfs-kernel-server nfs-server nfsserver nvmet-namespace
  nvmet-port nvmet-subsystem open-iscsi oraasm raid1 scsi2reservation scst serveraid sg_persist target tgt
  tgtd vdo-vol virtualdomain xen zfs zfs-import zfs-mount`);

/** Of the package resource-agents. */
const PROCESSES = names(`anything apache asterisk delay dhcpd dovecot dummy haproxy jboss kamailio mailto
  minio mysql mysql-proxy nagios named nginx pgagent pgsql postfix pound proftpd pure-ftpd rsyncd rsyslog
  slapd squid syslog-ng tomcat varnish vsftpd zabbixserver`);

export function footprintOf({ kind, subject }: Pick<Resource, "kind" | "subject">): Footprint {
  const name = subject.replace(/^.*[:/]/, "").toLowerCase();
  if ((kind !== "ocf" && kind !== "lsb") || STORAGE.has(name)) return "storage";
  // An init script is trusted as a unit is.
  if (kind === "lsb" && /^(\/etc\/(rc\.d\/)?init\.d\/)?[^/]+$/.test(subject)) return "processes";
  const isStock = /^(heartbeat:|pacemaker:|\/etc\/ha\.d\/resource\.d\/)/.test(subject);
  return isStock && PROCESSES.has(name) ? "processes" : "unknown";
}
