sol:
  chart:
    repository: https://kubernetes.github.io/ingress-nginx
    name: ingress-nginx
    version: 4.15.1
  namespace:
    name: ingress-nginx
    podSecurity: restricted
  values:
    controller:
      replicaCount: 2
      ingressClassResource:
        default: false
      watchIngressWithoutClass: false
      priorityClassName: system-cluster-critical
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: ingress-nginx
              app.kubernetes.io/component: controller
      service:
        ipFamilyPolicy: RequireDualStack
        ipFamilies:
          - IPv6
          - IPv4
luna: {}
terra: {}
home:
  values/controller/service/ipFamilyPolicy: SingleStack
  values/controller/service/ipFamilies/0: IPv4
  values/controller/service/ipFamilies/1: null
