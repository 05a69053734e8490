sol:
  chart:
    repository: https://openebs.github.io/dynamic-localpv-provisioner
    name: localpv-provisioner
    version: 4.1.1
  namespace:
    name: openebs
    podSecurity: privileged
  values:
    fullnameOverride: openebs-localpv-provisioner
    localpv:
      basePath: /var/openebs/local
      replicas: 1
      resources:
        requests:
          cpu: 10m
          memory: 32Mi
        limits:
          memory: 128Mi
      priorityClassName: system-cluster-critical
    hostpathClass:
      name: openebs-hostpath
      isDefaultClass: false
      reclaimPolicy: Delete
    analytics:
      enabled: false
  machine:
    - nodes: all
      patch:
        machine:
          kubelet:
            extraMounts:
              - destination: /var/openebs/local
                type: bind
                source: /var/openebs/local
                options:
                  - bind
                  - rshared
                  - rw
      reason: openebs creates volumes there, and the kubelet mounts them
luna: {}
terra: {}
home:
  namespace/name: openebs-system
sol with v2.1:
  chart/version: 4.6.0
