sol:
  chart:
    repository: https://intel.github.io/helm-charts
    name: intel-device-plugins-operator
    version: 0.36.0
  namespace:
    name: intel-device-plugins
    podSecurity: privileged
  values:
    manager:
      devices:
        gpu: true
  objects:
    - apiVersion: deviceplugin.intel.com/v1
      kind: GpuDevicePlugin
      metadata:
        name: gpu
      spec:
        image: intel/intel-gpu-plugin:0.36.0
        sharedDevNum: 1
        logLevel: 2
        enableMonitoring: true
        nodeSelector:
          intel.feature.node.kubernetes.io/gpu: "true"
        tolerations: []
luna: {}
terra: {}
home:
  machine:
    - nodes:
        name: k8s-1
      patch:
        machine:
          nodeLabels:
            intel.feature.node.kubernetes.io/gpu: "true"
      reason: the node has an Intel GPU
    - nodes:
        name: k8s-3
      patch:
        machine:
          nodeLabels:
            intel.feature.node.kubernetes.io/gpu: "true"
      reason: the node has an Intel GPU
    - nodes:
        name: k8s-5
      patch:
        machine:
          nodeLabels:
            intel.feature.node.kubernetes.io/gpu: "true"
      reason: the node has an Intel GPU
    - nodes:
        name: k8s-2
      patch:
        machine:
          nodeLabels:
            intel.feature.node.kubernetes.io/gpu: "true"
      reason: the node has an Intel GPU
    - nodes:
        name: k8s-6
      patch:
        machine:
          nodeLabels:
            intel.feature.node.kubernetes.io/gpu: "true"
      reason: the node has an Intel GPU
    - nodes:
        name: k8s-7
      patch:
        machine:
          nodeLabels:
            intel.feature.node.kubernetes.io/gpu: "true"
      reason: the node has an Intel GPU
    - nodes:
        name: k8s-8
      patch:
        machine:
          nodeLabels:
            intel.feature.node.kubernetes.io/gpu: "true"
      reason: the node has an Intel GPU
    - nodes:
        name: k8s-9
      patch:
        machine:
          nodeLabels:
            intel.feature.node.kubernetes.io/gpu: "true"
      reason: the node has an Intel GPU
sol with v2.1:
  chart/version: 0.37.3
  objects/0/spec/image: intel/intel-gpu-plugin:0.37.3
