# Three machines that hold services and back each other up: any one of them may fail.
# The same file on every node; later changes go to the running cluster with: leasehold apply -f FILE
cluster: shop

# default: a lost holder is replaced after about a second; pauses of 300 ms are tolerated.
# fast: about a quarter of a second, for machines on a quiet wired network.
profile: default

nodes:
  # One address for each path, in the same order of networks on every node: here the LAN, then a
  # network of its own for heartbeats. Two paths that share no cable are worth a lot.
  - {name: alpha, addresses: [10.0.0.1, 10.1.0.1]}
  - {name: beta, addresses: [10.0.0.2, 10.1.0.2]}
  - {name: gamma, addresses: [10.0.0.3, 10.1.0.3]}

groups:
  # Members start in this order and stop in reverse.
  - name: web
    members:
      - address: 10.0.0.100/24
      - address: fd00:a::100/64
      - unit: nginx.service # must not be enabled: Leasehold alone starts it
        startTimeout: 20s
    prefers: [alpha, beta] # gamma only when neither is there
    failback: {after: 5m} # back to alpha once it has been fit for five minutes

  - name: db
    members:
      - name: vip
        address: 10.0.0.101/24
      - name: postgres
        unit: postgresql@15-main.service
        startTimeout: 2m
        stopTimeout: 1m
        restarts: {limit: 1, window: 10m}
      - name: exporter
        command: [/usr/local/bin/exporter, --listen, "10.0.0.101:9187"]
        environment:
          EXPORTER_DATABASE: shop
          EXPORTER_INTERVAL: "15" # numbers stand in quotes
    prefers: {beta: 100, gamma: 50}
    failback: never # a database stays where it is

  # The short form of an address and a command.
  - name: mail
    address: 10.0.0.102/24
    command: [/usr/sbin/smtpd, -d]
    stopTimeout: 30s
