# Only bare-metal machines, without hosts, storages and API token of Proxmox VE.
config:
  orrery:shared:
    releases:
      stable:
        talos: v1.14.1
        kubernetes: 1.36.8
        cilium: 1.20.6
        defaults: v2.1
        gatewayApi: 1.6.1
        image: { source: factory }
        # Renovate proposes newer versions of the charts that are named here.
        charts:
          reloader: 2.2.21

    # A bucket outside the house for etcd, the listed volumes and the recovery file: docs/backups.md.
    backup:
      endpoint: https://s3.example.net
      bucket: backups
      accessKeyId: orrery
      # Calls Healthchecks or Uptime Kuma while the backups work. `npx orrery secrets` asks for the URL.
      ping: true
      # Replace it with your own: age-keygen -o ~/backup-key.txt
      publicKey: age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p

    # In a terminal, orrery asks before it reboots, drains or deletes. --yes skips the question.
    confirm: true
