sol:
  namespace:
    name: crossplane-system
  values: {}
  objects:
    - apiVersion: pkg.crossplane.io/v1beta1
      kind: DeploymentRuntimeConfig
      metadata:
        name: orrery-provider-helm
      spec:
        serviceAccountTemplate:
          metadata:
            name: orrery-provider-helm
    - apiVersion: pkg.crossplane.io/v1
      kind: Provider
      metadata:
        name: orrery-provider-helm
        annotations:
          pulumi.com/waitFor: condition=Healthy
      spec:
        package: xpkg.crossplane.io/crossplane-contrib/provider-helm:v1.4.0
        runtimeConfigRef:
          apiVersion: pkg.crossplane.io/v1beta1
          kind: DeploymentRuntimeConfig
          name: orrery-provider-helm
luna: {}
terra: {}
home: {}
