sol:
  chart:
    repository: oci://ghcr.io/sergelogvinov/charts
    name: proxmox-csi-plugin
    version: 0.5.9
  namespace:
    name: csi-proxmox
    podSecurity: privileged
  values:
    fullnameOverride: proxmox-csi-plugin
    existingConfigSecret: proxmox-csi-plugin
    existingConfigSecretKey: config.yaml
    nodeSelector:
      node-role.kubernetes.io/control-plane: ""
    tolerations:
      - key: node-role.kubernetes.io/control-plane
        operator: Exists
        effect: NoSchedule
    node:
      plugin:
        resources:
          requests:
            cpu: 10m
            memory: 32Mi
      nodeSelector:
        topology.kubernetes.io/region: proxmox
      tolerations: []
    storageClass:
      - name: fast
        storage: rbd-vm
        fstype: ext4
        reclaimPolicy: Delete
        cache: none
        ssd: true
  secrets:
    - configKey: proxmoxCsiToken
      description: secret of the Proxmox API token kubernetes-csi@pve!csi
      tokenId: kubernetes-csi@pve!csi
      name: proxmox-csi-plugin
      namespace: csi-proxmox
      keys:
        config.yaml: '{"clusters":[{"url":"https://pve01.example.net:8006/api2/json","insecure":false,"token_id":"kubernetes-csi@pve!csi","token_secret":"{value}","region":"proxmox"}]}'
  machine:
    - nodes:
        name: solcp01
      patch:
        machine:
          nodeLabels:
            topology.kubernetes.io/region: proxmox
            topology.kubernetes.io/zone: pve01
      reason: proxmox-csi attaches disks on the node's host
    - nodes:
        name: solcp02
      patch:
        machine:
          nodeLabels:
            topology.kubernetes.io/region: proxmox
            topology.kubernetes.io/zone: pve02
      reason: proxmox-csi attaches disks on the node's host
    - nodes:
        name: solcp03
      patch:
        machine:
          nodeLabels:
            topology.kubernetes.io/region: proxmox
            topology.kubernetes.io/zone: pve03
      reason: proxmox-csi attaches disks on the node's host
    - nodes:
        name: solwk01
      patch:
        machine:
          nodeLabels:
            topology.kubernetes.io/region: proxmox
            topology.kubernetes.io/zone: pve01
      reason: proxmox-csi attaches disks on the node's host
    - nodes:
        name: solwk02
      patch:
        machine:
          nodeLabels:
            topology.kubernetes.io/region: proxmox
            topology.kubernetes.io/zone: pve02
      reason: proxmox-csi attaches disks on the node's host
    - nodes:
        name: solwk03
      patch:
        machine:
          nodeLabels:
            topology.kubernetes.io/region: proxmox
            topology.kubernetes.io/zone: pve03
      reason: proxmox-csi attaches disks on the node's host
luna:
  machine/0/nodes/name: lunacp01
  machine/1/nodes/name: lunacp02
  machine/2/nodes/name: lunacp03
  machine/3/nodes/name: lunawk01
  machine/4/nodes/name: lunawk02
  machine/5/nodes/name: lunawk03
terra:
  machine/0/nodes/name: terracp01
  machine/1/nodes/name: terracp02
  machine/2/nodes/name: terracp03
  machine/3/nodes/name: terrawk01
  machine/4/nodes/name: terrawk02
  machine/5/nodes/name: terrawk03
home:
  machine: null
sol with v2.1:
  chart/version: 0.5.17
