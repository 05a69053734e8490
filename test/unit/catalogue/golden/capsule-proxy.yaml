sol:
  chart:
    repository: oci://ghcr.io/projectcapsule/charts
    name: capsule-proxy
    version: 0.14.0
  namespace:
    name: capsule-system
    podSecurity: restricted
  values:
    replicaCount: 2
    priorityClassName: system-cluster-critical
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: capsule-proxy
    resources:
      requests:
        cpu: 50m
        memory: 128Mi
      limits:
        cpu: "1"
        memory: 512Mi
    options:
      leaderElection: true
      oidcUsernameClaim: email
    certManager:
      generateCertificates: true
      certificate:
        dnsNames: []
    service:
      type: LoadBalancer
      annotations: {}
    extraManifests:
      - apiVersion: v1
        kind: Service
        metadata:
          name: capsule-proxy-ipv4
          namespace: capsule-system
          annotations: {}
        spec:
          type: LoadBalancer
          ipFamilyPolicy: SingleStack
          ipFamilies:
            - IPv4
          selector:
            app.kubernetes.io/name: capsule-proxy
            app.kubernetes.io/component: proxy
          ports:
            - name: proxy
              port: 9001
              protocol: TCP
              targetPort: 9001
      - apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata:
          name: capsule-proxy
          namespace: capsule-system
        spec:
          maxUnavailable: 1
          selector:
            matchLabels:
              app.kubernetes.io/name: capsule-proxy
              app.kubernetes.io/component: proxy
luna: {}
terra: {}
home:
  values/certManager/certificate/dnsNames/0: kube.home.example.net
  values/service/annotations/external-dns.alpha.kubernetes.io/hostname: kube.home.example.net
  values/extraManifests/0/apiVersion: policy/v1
  values/extraManifests/0/kind: PodDisruptionBudget
  values/extraManifests/0/metadata/name: capsule-proxy
  values/extraManifests/0/metadata/annotations: null
  values/extraManifests/0/spec/type: null
  values/extraManifests/0/spec/ipFamilyPolicy: null
  values/extraManifests/0/spec/ipFamilies: null
  values/extraManifests/0/spec/selector/app.kubernetes.io/name: null
  values/extraManifests/0/spec/selector/app.kubernetes.io/component: null
  values/extraManifests/0/spec/selector/matchLabels:
    app.kubernetes.io/name: capsule-proxy
    app.kubernetes.io/component: proxy
  values/extraManifests/0/spec/ports: null
  values/extraManifests/0/spec/maxUnavailable: 1
  values/extraManifests/1: null
sol with v2.1:
  chart/version: 0.16.0
