sol:
  chart:
    repository: https://coredns.github.io/helm
    name: coredns
    version: 1.46.2
  namespace:
    name: kube-system
  values:
    replicaCount: 2
    priorityClassName: system-cluster-critical
    serviceAccount:
      create: true
    k8sAppLabelOverride: kube-dns
    deployment:
      selector:
        matchLabels:
          k8s-app: kube-dns
    service:
      name: kube-dns
      selector:
        k8s-app: kube-dns
      clusterIP: 10.101.96.10
      clusterIPs:
        - 10.101.96.10
        - fd00:101:96::a
      ipFamilyPolicy: RequireDualStack
    servers:
      - zones:
          - zone: .
            use_tcp: true
        port: 53
        plugins:
          - name: errors
          - name: health
            configBlock: lameduck 10s
          - name: ready
          - name: kubernetes
            parameters: cluster.local in-addr.arpa ip6.arpa
            configBlock: |-
              pods insecure
              fallthrough in-addr.arpa ip6.arpa
              ttl 30
          - name: prometheus
            parameters: :9153
          - name: forward
            parameters: . /etc/resolv.conf
            configBlock: max_concurrent 1000
          - name: cache
            parameters: 30
          - name: loop
          - name: reload
          - name: loadbalance
    tolerations:
      - key: node-role.kubernetes.io/control-plane
        operator: Exists
        effect: NoSchedule
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            k8s-app: kube-dns
    podDisruptionBudget:
      maxUnavailable: 1
      selector:
        matchLabels:
          k8s-app: kube-dns
    resources:
      requests:
        cpu: 100m
        memory: 128Mi
      limits:
        cpu: "2"
        memory: 256Mi
  machine:
    - nodes: controlplane
      patch:
        cluster:
          coreDNS:
            disabled: true
      reason: the add-on coredns serves DNS
luna:
  values/service/clusterIP: 10.102.96.10
  values/service/clusterIPs/0: 10.102.96.10
  values/service/clusterIPs/1: fd00:102:96::a
terra:
  values/service/clusterIP: 10.103.96.10
  values/service/clusterIPs/0: 10.103.96.10
  values/service/clusterIPs/1: fd00:103:96::a
home:
  values/service/clusterIP: 10.43.0.10
  values/service/clusterIPs/0: 10.43.0.10
  values/service/clusterIPs/1: null
  values/service/ipFamilyPolicy: SingleStack
sol with v2.1:
  chart/version: 1.50.10
