apiVersion: v1
kind: ConfigMap
metadata:
  name: portal-namespace
  namespace: projectsveltos
  annotations:
    projectsveltos.io/template: ok
  labels:
    app.kubernetes.io/part-of: orrery-platform
data:
  objects.yaml: |
    apiVersion: v1
    kind: Namespace
    metadata:
      name: portal
      labels:
        pod-security.kubernetes.io/enforce: restricted
---
apiVersion: config.projectsveltos.io/v1beta1
kind: ClusterProfile
metadata:
  name: portal-namespace
  labels:
    app.kubernetes.io/part-of: orrery-platform
spec:
  clusterRefs:
    - apiVersion: lib.projectsveltos.io/v1beta1
      kind: SveltosCluster
      name: mgmt
      namespace: mgmt
  clusterSelector:
    matchLabels:
      portal: "true"
  policyRefs:
    - kind: ConfigMap
      name: portal-namespace
      namespace: projectsveltos
  stopMatchingBehavior: LeavePolicies
  syncMode: Continuous
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: portal-values
  namespace: projectsveltos
  annotations:
    projectsveltos.io/template: ok
  labels:
    app.kubernetes.io/part-of: orrery-platform
data:
  values.yaml: |
    {{- $own := dig "annotations" dict .Cluster.metadata -}}
    {{- $name := dig "orrery/name" .Cluster.metadata.name $own -}}
    {{- $endpoint := dig "controlPlaneEndpoint" "host" (dig "orrery/endpoint" "" $own) .Cluster.spec -}}
    {{- $pods := dig "clusterNetwork" "pods" "cidrBlocks" (splitList "," (dig "orrery/pods" "" $own)) .Cluster.spec -}}
    cluster:
      name: "{{ $name }}"
      api: "https://[{{ $endpoint }}]:6443"
      pods:
        - "{{ index $pods 0 }}"
        - "{{ index $pods 1 }}"
    greeting: hello {{ "{{" }} .User }}
    host: "portal.{{ $name }}.example.net"
    replicas: 2
---
apiVersion: config.projectsveltos.io/v1beta1
kind: ClusterProfile
metadata:
  name: portal
  labels:
    app.kubernetes.io/part-of: orrery-platform
spec:
  clusterRefs:
    - apiVersion: lib.projectsveltos.io/v1beta1
      kind: SveltosCluster
      name: mgmt
      namespace: mgmt
  clusterSelector:
    matchLabels:
      portal: "true"
  dependsOn:
    - portal-namespace
    - database
  helmCharts:
    - chartName: portal/portal-chart
      chartVersion: 1.2.3
      helmChartAction: Install
      options:
        description: values eb521050491e
        installOptions:
          createNamespace: false
          takeOwnership: true
        timeout: 600s
        upgradeOptions:
          maxHistory: 3
          takeOwnership: true
          upgradeCRDs: true
        wait: true
      releaseName: portal
      releaseNamespace: portal
      repositoryName: portal
      repositoryURL: https://charts.example.net
      valuesFrom:
        - kind: ConfigMap
          name: portal-values
          namespace: projectsveltos
  stopMatchingBehavior: LeavePolicies
  syncMode: Continuous
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: portal-objects
  namespace: projectsveltos
  annotations:
    projectsveltos.io/template: ok
  labels:
    app.kubernetes.io/part-of: orrery-platform
data:
  objects.yaml: |
    {{- $own := dig "annotations" dict .Cluster.metadata -}}
    {{- $name := dig "orrery/name" .Cluster.metadata.name $own -}}
    apiVersion: portal.example.net/v1
    kind: Page
    metadata:
      name: start
      namespace: portal
    spec:
      title: "{{ $name }}"
---
apiVersion: config.projectsveltos.io/v1beta1
kind: ClusterProfile
metadata:
  name: portal-objects
  labels:
    app.kubernetes.io/part-of: orrery-platform
spec:
  clusterRefs:
    - apiVersion: lib.projectsveltos.io/v1beta1
      kind: SveltosCluster
      name: mgmt
      namespace: mgmt
  clusterSelector:
    matchLabels:
      portal: "true"
  dependsOn:
    - portal
  policyRefs:
    - kind: ConfigMap
      name: portal-objects
      namespace: projectsveltos
  stopMatchingBehavior: LeavePolicies
  syncMode: Continuous
