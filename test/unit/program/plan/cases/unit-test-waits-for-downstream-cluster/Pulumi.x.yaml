config:
  orrery:cluster:
    id: 50
    release: stable
    network: { mode: vlan }
    controlPlanes: { count: 1 }
    machine: { patches: [{ machine: { sysctls: { vm.swappiness: "10" } } }] }
    workers: { wk: { count: 1 } }
    addons:
      cert-manager: true
      cluster-api-operator: true
      external-secrets: true
      sveltos: true
    downstream:
      domain: example.net
      proxmox: { url: "https://pve.example.net:8006" }
      clusters:
        demo:
          id: 3
          workers: 1
          bootTimeoutSeconds: 120
          backup: {}
          addons:
            openebs: { settings: { defaultClass: true } }
            cert-manager: true
            cloudnative-pg: true
            powerdns: true
