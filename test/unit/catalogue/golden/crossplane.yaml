sol:
  chart:
    repository: https://charts.crossplane.io/stable
    name: crossplane
    version: 2.3.4
  namespace:
    name: crossplane-system
    podSecurity: baseline
  values:
    replicas: 1
    leaderElection: true
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app: crossplane
    resourcesCrossplane:
      requests:
        cpu: 100m
        memory: 256Mi
      limits:
        memory: 1Gi
    resourcesRBACManager:
      requests:
        cpu: 20m
        memory: 128Mi
      limits:
        memory: 512Mi
    metrics:
      enabled: true
  objects:
    - apiVersion: pkg.crossplane.io/v1
      kind: Function
      metadata:
        name: function-auto-ready
      spec:
        package: xpkg.crossplane.io/crossplane-contrib/function-auto-ready:v0.7.0
    - apiVersion: pkg.crossplane.io/v1
      kind: Function
      metadata:
        name: function-go-templating
      spec:
        package: xpkg.crossplane.io/crossplane-contrib/function-go-templating:v0.12.2
    - apiVersion: pkg.crossplane.io/v1beta1
      kind: DeploymentRuntimeConfig
      metadata:
        name: provider-kubernetes
      spec:
        serviceAccountTemplate:
          metadata:
            name: provider-kubernetes
    - apiVersion: pkg.crossplane.io/v1
      kind: Provider
      metadata:
        name: provider-kubernetes
        annotations:
          pulumi.com/waitFor: condition=Healthy
      spec:
        package: xpkg.crossplane.io/crossplane-contrib/provider-kubernetes:v1.2.1
        runtimeConfigRef:
          apiVersion: pkg.crossplane.io/v1beta1
          kind: DeploymentRuntimeConfig
          name: provider-kubernetes
luna: {}
terra: {}
home: {}
sol with v2.1:
  chart/version: 2.5.0
  objects/0/spec/package: xpkg.crossplane.io/crossplane-contrib/function-auto-ready:v0.7.6
