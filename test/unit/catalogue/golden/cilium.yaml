sol:
  chart:
    repository: https://helm.cilium.io
    name: cilium
    version: 1.20.5
  namespace:
    name: kube-system
  values:
    cluster:
      name: sol
      id: 101
    ipam:
      mode: kubernetes
    ipv4:
      enabled: true
    ipv6:
      enabled: true
    routingMode: native
    autoDirectNodeRoutes: true
    ipv4NativeRoutingCIDR: 10.101.128.0/17
    ipv6NativeRoutingCIDR: fd00:101:240::/56
    MTU: 1500
    kubeProxyReplacement: true
    k8sServiceHost: localhost
    k8sServicePort: 7445
    cgroup:
      autoMount:
        enabled: false
      hostRoot: /sys/fs/cgroup
    securityContext:
      capabilities:
        ciliumAgent:
          - CHOWN
          - KILL
          - NET_ADMIN
          - NET_RAW
          - IPC_LOCK
          - SYS_ADMIN
          - SYS_RESOURCE
          - DAC_OVERRIDE
          - FOWNER
          - SETGID
          - SETUID
        cleanCiliumState:
          - NET_ADMIN
          - SYS_ADMIN
          - SYS_RESOURCE
    gatewayAPI:
      enabled: true
      enableAlpn: true
      enableAppProtocol: true
    bgpControlPlane:
      enabled: false
    l2announcements:
      enabled: true
    k8sClientRateLimit:
      qps: 32
      burst: 64
    hubble:
      enabled: true
      relay:
        enabled: true
        rollOutPods: true
        resources:
          requests:
            cpu: 10m
            memory: 64Mi
          limits:
            memory: 512Mi
      ui:
        enabled: true
        rollOutPods: true
        frontend:
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 128Mi
        backend:
          resources:
            requests:
              cpu: 10m
              memory: 64Mi
            limits:
              memory: 256Mi
      tls:
        auto:
          method: helm
          certValidityDuration: 3650
    tls:
      ca:
        certValidityDuration: 3650
    resources:
      requests:
        cpu: 100m
        memory: 384Mi
    envoy:
      resources:
        requests:
          cpu: 50m
          memory: 96Mi
      rollOutPods: true
    operator:
      replicas: 2
      rollOutPods: true
      resources:
        requests:
          cpu: 20m
          memory: 128Mi
      podDisruptionBudget:
        enabled: true
        maxUnavailable: 1
    rollOutCiliumPods: true
  objects:
    - apiVersion: cilium.io/v2
      kind: CiliumLoadBalancerIPPool
      metadata:
        name: default
      spec:
        blocks:
          - cidr: fd00:101:1b::/120
          - cidr: 10.101.27.0/24
        allowFirstLastIPs: No
    - apiVersion: cilium.io/v2alpha1
      kind: CiliumL2AnnouncementPolicy
      metadata:
        name: default
      spec:
        loadBalancerIPs: true
        externalIPs: false
        nodeSelector:
          matchExpressions:
            - key: node-role.kubernetes.io/control-plane
              operator: DoesNotExist
luna:
  values/cluster/name: luna
  values/cluster/id: 102
  values/ipv4NativeRoutingCIDR: 10.102.128.0/17
  values/ipv6NativeRoutingCIDR: fd00:102:240::/56
  objects/0/spec/blocks/0/cidr: fd00:102:1b::/120
  objects/0/spec/blocks/1/cidr: 10.102.27.0/24
terra:
  values/cluster/name: terra
  values/cluster/id: 103
  values/ipv4NativeRoutingCIDR: 10.103.128.0/17
  values/ipv6NativeRoutingCIDR: fd00:103:240::/56
  objects/0/spec/blocks/0/cidr: fd00:103:1b::/120
  objects/0/spec/blocks/1/cidr: 10.103.27.0/24
home:
  values/cluster/name: home
  values/cluster/id: 60
  values/ipv6/enabled: false
  values/ipv4NativeRoutingCIDR: 10.42.0.0/16
  values/ipv6NativeRoutingCIDR: null
  objects/0/spec/blocks/0/cidr: 10.0.60.224/27
  objects/0/spec/blocks/1: null
  objects/1/spec/nodeSelector/matchExpressions: null
sol with v1.8:
  values/bpf:
    masquerade: false
