sol:
  chart:
    repository: https://prometheus-community.github.io/helm-charts
    name: kube-prometheus-stack
    version: 88.5.3
  namespace:
    name: monitoring
    podSecurity: privileged
  values:
    crds:
      enabled: true
    kubeEtcd:
      service:
        selector:
          component: kube-apiserver
    kubeProxy:
      enabled: false
    prometheusOperator:
      resources:
        requests:
          cpu: 50m
          memory: 128Mi
        limits:
          memory: 512Mi
      prometheusConfigReloader:
        resources:
          requests:
            cpu: 10m
            memory: 32Mi
          limits:
            memory: 128Mi
      admissionWebhooks:
        patch:
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 128Mi
    prometheus-node-exporter:
      resources:
        requests:
          cpu: 10m
          memory: 32Mi
        limits:
          memory: 128Mi
      priorityClassName: system-node-critical
    kube-state-metrics:
      resources:
        requests:
          cpu: 10m
          memory: 64Mi
        limits:
          memory: 512Mi
    prometheus:
      agentMode: false
      podDisruptionBudget:
        enabled: false
        minAvailable: 1
      additionalPodMonitors:
        - name: cilium-agent
          namespaceSelector:
            matchNames:
              - kube-system
          selector:
            matchLabels:
              k8s-app: cilium
          podMetricsEndpoints:
            - port: prometheus
              honorLabels: true
              relabelings:
                - sourceLabels:
                    - __meta_kubernetes_pod_node_name
                  targetLabel: node
            - port: hubble-metrics
              honorLabels: true
              relabelings:
                - sourceLabels:
                    - __meta_kubernetes_pod_node_name
                  targetLabel: node
        - name: cilium-envoy
          namespaceSelector:
            matchNames:
              - kube-system
          selector:
            matchLabels:
              k8s-app: cilium-envoy
          podMetricsEndpoints:
            - port: envoy-metrics
              honorLabels: true
              relabelings:
                - sourceLabels:
                    - __meta_kubernetes_pod_node_name
                  targetLabel: node
        - name: cilium-operator
          namespaceSelector:
            matchNames:
              - kube-system
          selector:
            matchLabels:
              io.cilium/app: operator
          podMetricsEndpoints:
            - port: prometheus
              honorLabels: true
              relabelings:
                - sourceLabels:
                    - __meta_kubernetes_pod_node_name
                  targetLabel: node
      prometheusSpec:
        replicas: 1
        podAntiAffinity: hard
        externalLabels:
          cluster: sol
        scrapeClasses:
          - name: cluster
            default: true
            relabelings:
              - targetLabel: cluster
                replacement: sol
        serviceMonitorSelectorNilUsesHelmValues: false
        podMonitorSelectorNilUsesHelmValues: false
        probeSelectorNilUsesHelmValues: false
        scrapeConfigSelectorNilUsesHelmValues: false
        resources:
          requests:
            cpu: 200m
            memory: 2Gi
        storageSpec:
          volumeClaimTemplate:
            spec:
              accessModes:
                - ReadWriteOnce
              resources:
                requests:
                  storage: 50Gi
        ruleSelectorNilUsesHelmValues: false
        retention: 15d
        retentionSize: 42GiB
        enableRemoteWriteReceiver: true
    alertmanager:
      podDisruptionBudget:
        enabled: true
        minAvailable: 1
      alertmanagerSpec:
        replicas: 2
        storage:
          volumeClaimTemplate:
            spec:
              accessModes:
                - ReadWriteOnce
              resources:
                requests:
                  storage: 1Gi
        resources:
          requests:
            cpu: 10m
            memory: 64Mi
          limits:
            memory: 256Mi
        alertmanagerConfigMatcherStrategy:
          type: None
    grafana:
      admin:
        existingSecret: grafana-admin
        userKey: admin-user
        passwordKey: admin-password
      grafana.ini: {}
      persistence:
        enabled: true
        size: 1Gi
        annotations:
          helm.sh/resource-policy: keep
          argocd.argoproj.io/sync-options: Prune=false
      deploymentStrategy:
        type: RollingUpdate
        rollingUpdate:
          maxSurge: 0
          maxUnavailable: 1
      sidecar:
        resources:
          requests:
            cpu: 10m
            memory: 96Mi
          limits:
            memory: 256Mi
        dashboards:
          multicluster:
            global:
              enabled: true
            etcd:
              enabled: true
      resources:
        requests:
          cpu: 50m
          memory: 256Mi
        limits:
          memory: 512Mi
  secrets:
    - configKey: grafanaPassword
      random: hex32
      description: initial password of Grafana's user admin
      name: grafana-admin
      namespace: monitoring
      keys:
        admin-user: admin
        admin-password: "{value}"
  machine:
    - nodes: controlplane
      patch:
        cluster:
          controllerManager:
            extraArgs:
              bind-address: "::"
          scheduler:
            extraArgs:
              bind-address: "::"
          etcd:
            extraArgs:
              listen-metrics-urls: http://[::]:2381
      reason: kube-prometheus-stack reads the metrics of controller manager, scheduler and etcd
luna:
  values/prometheus/prometheusSpec/externalLabels/cluster: luna
  values/prometheus/prometheusSpec/scrapeClasses/0/relabelings/0/replacement: luna
terra:
  values/prometheus/prometheusSpec/externalLabels/cluster: terra
  values/prometheus/prometheusSpec/scrapeClasses/0/relabelings/0/replacement: terra
home:
  values/prometheus/prometheusSpec/externalLabels/cluster: home
  values/prometheus/prometheusSpec/scrapeClasses/0/relabelings/0/replacement: home
  values/grafana/grafana.ini/server:
    root_url: https://grafana.home.example.net
  machine/0/patch/cluster/controllerManager/extraArgs/bind-address: 0.0.0.0
  machine/0/patch/cluster/scheduler/extraArgs/bind-address: 0.0.0.0
  machine/0/patch/cluster/etcd/extraArgs/listen-metrics-urls: http://0.0.0.0:2381
sol with v2.1:
  chart/version: 97.3.1
