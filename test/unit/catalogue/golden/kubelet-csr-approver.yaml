sol:
  chart:
    repository: https://postfinance.github.io/kubelet-csr-approver
    name: kubelet-csr-approver
    version: 1.2.14
  namespace:
    name: kube-system
  values:
    providerRegex: ^(sol[a-z]{2,6}[0-9]{2,3})$
    providerIpPrefixes:
      - fd00:101::/64
      - 10.101.0.0/24
    bypassDnsResolution: true
    replicas: 2
    extraObjects:
      - |
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata:
          name: kubelet-csr-approver
          namespace: kube-system
        spec:
          maxUnavailable: 1
          selector:
            matchLabels:
              app.kubernetes.io/instance: kubelet-csr-approver
    priorityClassName: system-cluster-critical
  machine:
    - nodes: all
      patch:
        machine:
          kubelet:
            extraArgs:
              rotate-server-certificates: "true"
      reason: kubelets request serving certificates, which kubelet-csr-approver approves
luna:
  values/providerRegex: ^(luna[a-z]{2,6}[0-9]{2,3})$
  values/providerIpPrefixes/0: fd00:102::/64
  values/providerIpPrefixes/1: 10.102.0.0/24
terra:
  values/providerRegex: ^(terra[a-z]{2,6}[0-9]{2,3})$
  values/providerIpPrefixes/0: fd00:103::/64
  values/providerIpPrefixes/1: 10.103.0.0/24
home:
  values/providerRegex: ^(home[a-z]{2,6}[0-9]{2,3}|k8s-1|k8s-2|k8s-3|k8s-5|k8s-6|k8s-7|k8s-8|k8s-9)$
  values/providerIpPrefixes/0: 10.0.60.0/24
  values/providerIpPrefixes/1: null
sol with v2.1:
  chart/version: 1.3.0
