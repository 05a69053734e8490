sol:
  chart:
    repository: https://github.com/kubernetes-sigs/gateway-api
    name: gateway-api
    version: 1.6.1
    manifests:
      file: standard-install.yaml
      folder: config/crd/standard
  namespace:
    name: kube-system
  values: {}
luna: {}
terra: {}
home: {}
