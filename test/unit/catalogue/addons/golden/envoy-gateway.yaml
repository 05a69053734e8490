sol:
  chart:
    repository: oci://docker.io/envoyproxy
    name: gateway-helm
    version: v1.7.5
  namespace:
    name: envoy-gateway-system
    podSecurity: restricted
  values:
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
luna: {}
terra: {}
home:
  namespace/name: network
  objects/0/metadata/namespace: network
  objects/0/spec/ipFamily: IPv4
  objects/1/spec/parametersRef/namespace: network
  objects/2:
    apiVersion: gateway.envoyproxy.io/v1alpha1
    kind: EnvoyProxy
    metadata:
      name: public
      namespace: network
    spec:
      ipFamily: IPv4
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
  objects/3:
    apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata:
      name: public
      namespace: network
      annotations:
        external-dns.public/target: 6ff42ae2-765d-4adf-8112-31c55c1551ef.cfargotunnel.com
        cert-manager.io/cluster-issuer: acme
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
          hostname: "*.home.example.net"
          tls:
            mode: Terminate
            certificateRefs:
              - kind: Secret
                name: public-wildcard-home-example-net
          allowedRoutes:
            namespaces:
              from: All
        - name: https-2
          protocol: HTTPS
          port: 443
          hostname: "*.example.net"
          tls:
            mode: Terminate
            certificateRefs:
              - kind: Secret
                name: public-wildcard-example-net
          allowedRoutes:
            namespaces:
              from: All
