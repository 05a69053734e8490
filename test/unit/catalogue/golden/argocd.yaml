sol:
  chart:
    repository: https://argoproj.github.io/argo-helm
    name: argo-cd
    version: 10.1.1
  namespace:
    name: argocd
    podSecurity: restricted
  values:
    crds:
      install: true
      keep: true
    global:
      priorityClassName: system-cluster-critical
      networkPolicy:
        create: true
    configs:
      params:
        server.insecure: true
      cm:
        resource.customizations.health.argoproj.io_Application: |
          local health = obj.status and obj.status.health
          if health and health.status == "Healthy" then
            if obj.status.sync and obj.status.sync.status == "Unknown" then
              return { status = "Degraded", message = "its source cannot be loaded" }
            end
            if obj.operation then
              return { status = "Progressing", message = "it is being synced" }
            end
          end
          if health and health.status then
            return { status = health.status, message = health.message or "" }
          end
          return { status = "Progressing", message = "not looked at yet" }
    controller:
      resources:
        requests:
          cpu: 250m
          memory: 512Mi
        limits:
          memory: 2Gi
    server:
      replicas: 2
      pdb:
        enabled: true
        minAvailable: 1
      resources:
        requests:
          cpu: 50m
          memory: 128Mi
        limits:
          memory: 512Mi
    repoServer:
      replicas: 2
      pdb:
        enabled: true
        minAvailable: 1
      resources:
        requests:
          cpu: 100m
          memory: 256Mi
        limits:
          memory: 1Gi
      copyutil:
        resources:
          requests:
            cpu: 10m
            memory: 32Mi
          limits:
            memory: 128Mi
    applicationSet:
      replicas: 2
      pdb:
        enabled: true
        minAvailable: 1
      resources:
        requests:
          cpu: 50m
          memory: 128Mi
        limits:
          memory: 512Mi
    redis:
      resources:
        requests:
          cpu: 50m
          memory: 64Mi
        limits:
          memory: 256Mi
    redisSecretInit:
      resources:
        requests:
          cpu: 10m
          memory: 32Mi
        limits:
          memory: 128Mi
    dex:
      enabled: false
    notifications:
      enabled: false
  objects:
    - apiVersion: argoproj.io/v1alpha1
      kind: Application
      metadata:
        name: apps
        namespace: argocd
      spec:
        project: default
        source:
          repoURL: https://git.example.net/platform/clusters.git
          targetRevision: HEAD
          path: clusters/sol/apps
          directory:
            recurse: true
            exclude: "{platform/*,downstream/*}"
        destination:
          server: https://kubernetes.default.svc
          namespace: argocd
        ignoreDifferences:
          - group: argoproj.io
            kind: Application
            jqPathExpressions:
              - .metadata.finalizers[]? | select(test("^(pre|post)-delete-finalizer[.]argocd[.]argoproj[.]io"))
        syncPolicy:
          automated:
            prune: true
            selfHeal: true
          syncOptions:
            - PrunePropagationPolicy=background
          retry:
            limit: -1
            refresh: true
            backoff:
              duration: 15s
              factor: 2
              maxDuration: 5m
    - apiVersion: argoproj.io/v1alpha1
      kind: Application
      metadata:
        name: orrery-platform
        namespace: argocd
      spec:
        project: default
        source:
          repoURL: https://git.example.net/platform/clusters.git
          targetRevision: HEAD
          path: clusters/sol/apps
          directory:
            recurse: true
            include: "{platform/*,downstream/*}"
        destination:
          server: https://kubernetes.default.svc
          namespace: argocd
        ignoreDifferences:
          - group: argoproj.io
            kind: Application
            jqPathExpressions:
              - .metadata.finalizers[]? | select(test("^(pre|post)-delete-finalizer[.]argocd[.]argoproj[.]io"))
        syncPolicy:
          automated:
            prune: true
            selfHeal: true
            allowEmpty: true
          syncOptions:
            - PrunePropagationPolicy=background
          retry:
            limit: -1
            refresh: true
            backoff:
              duration: 15s
              factor: 2
              maxDuration: 5m
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata:
        name: argocd-redis-for-agents
        namespace: argocd
      spec:
        podSelector:
          matchLabels:
            app.kubernetes.io/name: argocd-redis
        policyTypes:
          - Ingress
        ingress:
          - from:
              - podSelector:
                  matchLabels:
                    app.kubernetes.io/part-of: argocd-agent
            ports:
              - protocol: TCP
                port: 6379
luna:
  objects/0/spec/source/repoURL: https://git.example.net/clusters.git
  objects/0/spec/source/path: clusters/luna/apps
  objects/1/spec/source/repoURL: https://git.example.net/clusters.git
  objects/1/spec/source/path: clusters/luna/apps
  secrets:
    - configKey: argocdRepositoryToken
      description: token of argocd for https://git.example.net/clusters.git
      name: cluster-repository
      namespace: argocd
      labels:
        argocd.argoproj.io/secret-type: repository
      keys:
        type: git
        url: https://git.example.net/clusters.git
        username: argocd
        password: "{value}"
terra:
  objects/0/spec/source/repoURL: https://git.example.net/clusters.git
  objects/0/spec/source/path: clusters/terra/apps
  objects/1/spec/source/repoURL: https://git.example.net/clusters.git
  objects/1/spec/source/path: clusters/terra/apps
  secrets:
    - configKey: argocdRepositoryToken
      description: token of argocd for https://git.example.net/clusters.git
      name: cluster-repository
      namespace: argocd
      labels:
        argocd.argoproj.io/secret-type: repository
      keys:
        type: git
        url: https://git.example.net/clusters.git
        username: argocd
        password: "{value}"
home:
  values/global/domain: argocd.home.example.net
  values/configs/cm/resource.customizations.ignoreDifferences.apiextensions.k8s.io_CustomResourceDefinition: |
    jsonPointers: [/metadata/annotations/argocd.argoproj.io~1tracking-id]
  objects/0/spec/source/repoURL: https://git.example.net/home/clusters.git
  objects/0/spec/source/path: clusters/home/apps
  objects/0/spec/syncPolicy/automated/allowEmpty: true
  objects/1/spec/source/repoURL: https://git.example.net/home/clusters.git
  objects/1/spec/source/path: clusters/home/apps
  objects/1/spec/syncPolicy/automated/allowEmpty: null
sol with v2.1:
  chart/version: 10.21.3
