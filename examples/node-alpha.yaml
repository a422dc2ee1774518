# The node file, one on each machine: its name, its interfaces (`cards`), and its directories.
# Paths are relative to this file.
node: alpha
cluster: three-machines.yaml # the bootstrap document: in force until the cluster has agreed on one

data: /var/lib/leasehold
runtime: /run/leasehold
secrets: /etc/leasehold/secrets # made by: leasehold create, join or init

cards:
  # The stationary addresses, set at boot by the system: they never fail over. IPv4 comes first.
  - name: eth0
    addresses: [10.0.0.1/24, fd00:a::1/64]
  - name: eth1
    address: 10.1.0.1/24

log: {level: info}
