sol:
  chart:
    repository: https://blob.istio.io/istio-release/charts
    name: base
    version: 1.29.10
  namespace:
    name: istio-system
    podSecurity: privileged
  values:
    profile: ambient
    base:
      validationFailurePolicy: Fail
    defaultRevision: default
luna: {}
terra: {}
home: {}
sol with v1.5:
  chart/version: 1.31.4
sol with v2.1:
  chart/version: 1.32.2
