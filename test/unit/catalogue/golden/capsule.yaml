sol:
  chart:
    repository: oci://ghcr.io/projectcapsule/charts
    name: capsule
    version: 0.14.0
  namespace:
    name: capsule-system
    podSecurity: restricted
  values:
    replicaCount: 2
    priorityClassName: system-cluster-critical
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: capsule
    manager:
      options:
        users:
          - kind: Group
            name: projectcapsule.dev
        forceTenantPrefix: true
      resources:
        requests:
          cpu: 50m
          memory: 128Mi
        limits:
          memory: 512Mi
    certManager:
      generateCertificates: true
    proxy:
      enabled: false
    extraManifests:
      - apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata:
          name: capsule
          namespace: capsule-system
        spec:
          maxUnavailable: 1
          selector:
            matchLabels:
              app.kubernetes.io/name: capsule
              app.kubernetes.io/instance: capsule
  objectsBefore:
    - apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingAdmissionPolicy
      metadata:
        name: orrery-tenant-pod-security
      spec:
        failurePolicy: Fail
        matchConstraints:
          resourceRules:
            - apiGroups:
                - ""
              apiVersions:
                - v1
              operations:
                - CREATE
                - UPDATE
              resources:
                - namespaces
                - namespaces/status
                - namespaces/finalize
        matchConditions:
          - name: becomes-privileged
            expression: object.metadata.?labels[?"pod-security.kubernetes.io/enforce"].orValue("") == "privileged" && !(oldObject != null && oldObject.metadata.?labels[?"pod-security.kubernetes.io/enforce"].orValue("") == "privileged")
        variables:
          - name: tenant
            expression: 'oldObject != null && oldObject.metadata.?labels[?"capsule.clastix.io/tenant"].orValue("") != "" ? oldObject.metadata.?labels[?"capsule.clastix.io/tenant"].orValue("") : object.metadata.?labels[?"capsule.clastix.io/tenant"].orValue("")'
        validations:
          - expression: variables.tenant in [""] || authorizer.group("capsule.clastix.io").resource("tenants").name(variables.tenant).check("update").allowed()
            messageExpression: '"the tenant " + variables.tenant + " cannot allow privileged pods; ask your administrator to label the namespace, or to list the tenant in the capsule setting privilegedTenants"'
    - apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingAdmissionPolicyBinding
      metadata:
        name: orrery-tenant-pod-security
      spec:
        policyName: orrery-tenant-pod-security
        validationActions:
          - Deny
luna: {}
terra: {}
home: {}
sol with v2.1:
  chart/version: 0.16.1
