sol:
  chart:
    repository: https://fluxcd-community.github.io/helm-charts
    name: flux2
    version: 2.18.3
  namespace:
    name: flux-system
    podSecurity: restricted
  values:
    installCRDs: true
    crds:
      annotations:
        helm.sh/resource-policy: keep
    policies:
      create: true
    multitenancy:
      enabled: false
    sourceController:
      create: true
      priorityClassName: system-cluster-critical
    helmController:
      create: true
      priorityClassName: system-cluster-critical
    kustomizeController:
      create: true
      priorityClassName: system-cluster-critical
    notificationController:
      create: true
    imageAutomationController:
      create: false
    imageReflectionController:
      create: false
  objects:
    - apiVersion: source.toolkit.fluxcd.io/v1
      kind: GitRepository
      metadata:
        name: flux-system
        namespace: flux-system
      spec:
        interval: 1m
        url: https://git.example.net/clusters.git
        ref:
          branch: main
        secretRef:
          name: cluster-repository
    - apiVersion: kustomize.toolkit.fluxcd.io/v1
      kind: Kustomization
      metadata:
        name: flux-system
        namespace: flux-system
      spec:
        interval: 10m
        retryInterval: 1m
        path: ./clusters/sol/flux/platform
        prune: true
        sourceRef:
          kind: GitRepository
          name: flux-system
  secrets:
    - configKey: fluxRepositoryToken
      description: token of flux for https://git.example.net/clusters.git
      name: cluster-repository
      namespace: flux-system
      keys:
        username: flux
        password: "{value}"
luna:
  objects/1/spec/path: ./clusters/luna/flux/platform
terra:
  objects/1/spec/path: ./clusters/terra/flux/platform
home:
  objects/1/spec/path: ./clusters/home/flux/platform
sol with v1.5:
  chart/version: 2.19.1
sol with v2.1:
  chart/version: 2.20.0
