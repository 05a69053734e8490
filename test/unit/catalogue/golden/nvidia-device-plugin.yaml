sol:
  chart:
    repository: https://nvidia.github.io/k8s-device-plugin
    name: nvidia-device-plugin
    version: 0.20.0
  namespace:
    name: nvidia-device-plugin
    podSecurity: privileged
  values:
    runtimeClassName: nvidia
    tolerations:
      - key: nvidia.com/gpu
        operator: Exists
        effect: NoSchedule
    resources:
      requests:
        cpu: 10m
        memory: 64Mi
      limits:
        memory: 256Mi
  machine:
    - nodes: controlplane
      patch:
        cluster:
          inlineManifests:
            - name: runtime-class-nvidia
              contents: '{"apiVersion":"node.k8s.io/v1","kind":"RuntimeClass","metadata":{"name":"nvidia"},"handler":"nvidia"}'
      reason: pods with an NVIDIA GPU use NVIDIA's container runtime
luna: {}
terra: {}
home: {}
sol with v2.1:
  chart/version: 0.20.2
