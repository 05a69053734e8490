sol:
  chart:
    repository: oci://docker.io/envoyproxy
    name: gateway-helm
    version: v1.9.0
  namespace:
    name: envoy-gateway-system
    podSecurity: restricted
  values:
    crds:
      gatewayAPI:
        safeUpgradePolicy:
          enabled: false
    deployment:
      replicas: 2
      priorityClassName: system-cluster-critical
      pod:
        topologySpreadConstraints:
          - maxSkew: 1
            topologyKey: kubernetes.io/hostname
            whenUnsatisfiable: ScheduleAnyway
            labelSelector:
              matchLabels:
                control-plane: envoy-gateway
    podDisruptionBudget:
      minAvailable: 1
  objects:
    - apiVersion: gateway.envoyproxy.io/v1alpha1
      kind: EnvoyProxy
      metadata:
        name: envoy
        namespace: envoy-gateway-system
      spec:
        ipFamily: DualStack
        provider:
          type: Kubernetes
          kubernetes:
            envoyDeployment:
              replicas: 2
              pod:
                topologySpreadConstraints:
                  - maxSkew: 1
                    topologyKey: kubernetes.io/hostname
                    whenUnsatisfiable: ScheduleAnyway
                    labelSelector:
                      matchLabels:
                        app.kubernetes.io/name: envoy
                        app.kubernetes.io/component: proxy
              container:
                resources:
                  requests:
                    cpu: 100m
                    memory: 256Mi
                  limits:
                    memory: 1Gi
            envoyPDB:
              maxUnavailable: 1
            envoyService:
              externalTrafficPolicy: Cluster
    - apiVersion: gateway.networking.k8s.io/v1
      kind: GatewayClass
      metadata:
        name: envoy
      spec:
        controllerName: gateway.envoyproxy.io/gatewayclass-controller
        parametersRef:
          group: gateway.envoyproxy.io
          kind: EnvoyProxy
          name: envoy
          namespace: envoy-gateway-system
    - apiVersion: gateway.envoyproxy.io/v1alpha1
      kind: EnvoyProxy
      metadata:
        name: public
        namespace: envoy-gateway-system
      spec:
        ipFamily: DualStack
        provider:
          type: Kubernetes
          kubernetes:
            envoyDeployment:
              replicas: 2
              pod:
                topologySpreadConstraints:
                  - maxSkew: 1
                    topologyKey: kubernetes.io/hostname
                    whenUnsatisfiable: ScheduleAnyway
                    labelSelector:
                      matchLabels:
                        app.kubernetes.io/name: envoy
                        app.kubernetes.io/component: proxy
                        gateway.envoyproxy.io/owning-gateway-name: public
              container:
                resources:
                  requests:
                    cpu: 100m
                    memory: 256Mi
                  limits:
                    memory: 1Gi
            envoyPDB:
              maxUnavailable: 1
            envoyService:
              externalTrafficPolicy: Cluster
              name: public
    - apiVersion: gateway.networking.k8s.io/v1
      kind: Gateway
      metadata:
        name: public
        namespace: envoy-gateway-system
        annotations:
          cert-manager.io/cluster-issuer: cluster-ca
      spec:
        gatewayClassName: envoy
        infrastructure:
          parametersRef:
            group: gateway.envoyproxy.io
            kind: EnvoyProxy
            name: public
        listeners:
          - name: http
            protocol: HTTP
            port: 80
            allowedRoutes:
              namespaces:
                from: All
          - name: https
            protocol: HTTPS
            port: 443
            hostname: "*.sol.internal"
            tls:
              mode: Terminate
              certificateRefs:
                - kind: Secret
                  name: public-wildcard-sol-internal
            allowedRoutes:
              namespaces:
                from: All
          - name: tls
            protocol: TLS
            port: 443
            hostname: "*.example.net"
            tls:
              mode: Passthrough
            allowedRoutes:
              namespaces:
                from: All
luna:
  objects/2: null
  objects/3: null
terra:
  objects/2: null
  objects/3: null
home:
  namespace/name: network
  objects/0/metadata/namespace: network
  objects/0/spec/ipFamily: IPv4
  objects/1/spec/parametersRef/namespace: network
  objects/2/metadata/namespace: network
  objects/2/spec/ipFamily: IPv4
  objects/3/metadata/namespace: network
  objects/3/metadata/annotations/cert-manager.io/cluster-issuer: acme
  objects/3/metadata/annotations/external-dns.public/target: 6ff42ae2-765d-4adf-8112-31c55c1551ef.cfargotunnel.com
  objects/3/spec/listeners/1/hostname: "*.home.example.net"
  objects/3/spec/listeners/1/tls/certificateRefs/0/name: public-wildcard-home-example-net
  objects/3/spec/listeners/2/name: https-2
  objects/3/spec/listeners/2/protocol: HTTPS
  objects/3/spec/listeners/2/tls/mode: Terminate
  objects/3/spec/listeners/2/tls/certificateRefs:
    - kind: Secret
      name: public-wildcard-example-net
sol with v1.5:
  chart/version: v1.10.0
sol with v2.1:
  chart/version: v1.10.1
