# Two storage servers with one shared disk, an NFS export behind one address, and a network power switch.
# docs/storage-pair.md sets this up step by step. The serial line belongs in the node files.
cluster: storage

nodes:
  - {name: left, addresses: [10.77.0.1], power: [{device: wti, outlet: left}]}
  - {name: right, addresses: [10.77.0.2], power: [{device: wti, outlet: right}]}

arbitration:
  targets: [10.77.0.251, 10.77.0.252, 10.77.0.253]

fencing:
  devices:
    - {name: wti, type: wti, address: 10.77.0.250, password-file: /etc/leasehold/wti.password}

groups:
  - name: nfs
    members:
      - {filesystem: /dev/disk/by-id/wwn-0x600a0b80001, at: /srv/data, type: xfs, options: noatime}
      - {nfs: /srv/data, clients: [10.77.0.0/24]}
      - address: 10.77.0.100/24
    prefers: [left, right]
