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

/** The rest of that package, in Debian 12 and 13. */
const OTHERS = names(`aliyun-vpc-move-ip aoetarget audiblealarm aws-vpc-move-ip aws-vpc-route53 awseip
  awsvip azure-events azure-events-az azure-lb clustermon clvm conntrackd corosync-qnetd crypt ctdb db2
  dnsupdate docker docker-compose dummypy edir88 ethmonitor evmsd evmsscc exportfs filesystem fio galera
  garbd gcp-ilb gcp-pd-move gcp-vpc-move-ip gcp-vpc-move-route gcp-vpc-move-vip icp ids iface-bridge
  iface-macvlan iface-vlan ipaddr ipaddr2 ipsec ipsrcaddr ipv6addr iscsi iscsilogicalunit iscsitarget jira
  ldirectord linuxscsi lvm lvm-activate lvmlockd lxc lxd-info machine-info manageraid manageve mariadb
  mdraid mpathpersist nfsnotify nfsserver nodeutilization nvmet-namespace nvmet-port nvmet-subsystem ocivip
  openstack-cinder-volume openstack-floating-ip openstack-info openstack-virtual-ip oraasm oracle oralsnr
  osceip ovsmonitor pingd podman portblock powervs-subnet rabbitmq-cluster rabbitmq-server-ha raid1 redis
  rkt route sapdatabase sapinstance scsi2reservation sendarp serveraid sfex sg_persist smb-share
  sphinxsearchdaemon stateful storage-mon sybasease symlink sysinfo vdo-vol viparip virtualdomain vmware was
  was6 winpopup xen xinetd zfs`);

/** A site may put an agent of its own beside these, because a name without a provider leads there. */
export function isStockAgent(subject: string): boolean {
  const name = /^heartbeat:(.*)/.exec(subject)?.[1]?.toLowerCase() ?? "";
  // Debian lacks that one, so sites bring their own.
  return name !== "haproxy" && (PROCESSES.has(name) || OTHERS.has(name));
}

export function footprintOf({ kind, subject }: Pick<Resource, "kind" | "subject">): Footprint {
  const name = subject.replace(/^.*[:/]/, "").toLowerCase();
  if ((kind !== "ocf" && kind !== "lsb") || STORAGE.has(name)) return "storage";
  // An init script is trusted as a unit is.
  if (kind === "lsb" && /^(\/etc\/(rc\.d\/)?init\.d\/)?[^/]+$/.test(subject)) return "processes";
  const isStock = /^(heartbeat:|pacemaker:|\/etc\/ha\.d\/resource\.d\/)/.test(subject);
  return isStock && PROCESSES.has(name) ? "processes" : "unknown";
}
