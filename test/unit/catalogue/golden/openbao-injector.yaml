sol:
  namespace:
    name: openbao-injector
    podSecurity: restricted
  values: {}
  objects:
    - apiVersion: v1
      kind: ServiceAccount
      metadata:
        name: openbao-injector
        namespace: openbao-injector
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata:
        name: openbao-injector
      rules:
        - apiGroups:
            - admissionregistration.k8s.io
          resources:
            - mutatingwebhookconfigurations
          verbs:
            - get
            - list
            - watch
        - apiGroups:
            - admissionregistration.k8s.io
          resources:
            - mutatingwebhookconfigurations
          resourceNames:
            - openbao-injector
          verbs:
            - patch
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRoleBinding
      metadata:
        name: openbao-injector
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: ClusterRole
        name: openbao-injector
      subjects:
        - kind: ServiceAccount
          name: openbao-injector
          namespace: openbao-injector
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata:
        name: openbao-injector-agents
      rules:
        - apiGroups:
            - authentication.k8s.io
          resources:
            - tokenreviews
          verbs:
            - create
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRoleBinding
      metadata:
        name: openbao-injector-agents
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: ClusterRole
        name: openbao-injector-agents
      subjects:
        - apiGroup: rbac.authorization.k8s.io
          kind: Group
          name: system:serviceaccounts
    - apiVersion: v1
      kind: Service
      metadata:
        name: openbao-injector
        namespace: openbao-injector
        annotations:
          pulumi.com/skipAwait: "true"
      spec:
        selector:
          app.kubernetes.io/name: openbao-injector
        ports:
          - name: https
            port: 443
            targetPort: 8080
    - apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: openbao-injector
        namespace: openbao-injector
        annotations:
          reloader.stakater.com/auto: "true"
      spec:
        strategy:
          type: Recreate
        selector:
          matchLabels:
            app.kubernetes.io/name: openbao-injector
        template:
          metadata:
            labels:
              app.kubernetes.io/name: openbao-injector
          spec:
            serviceAccountName: openbao-injector
            priorityClassName: system-cluster-critical
            securityContext:
              runAsNonRoot: true
              runAsUser: 100
              runAsGroup: 1000
              fsGroup: 1000
              seccompProfile:
                type: RuntimeDefault
            containers:
              - name: injector
                image: docker.io/hashicorp/vault-k8s:1.7.2
                args:
                  - agent-inject
                env:
                  - name: AGENT_INJECT_LISTEN
                    value: :8080
                  - name: AGENT_INJECT_VAULT_ADDR
                    value: https://bao.example.net:8200
                  - name: AGENT_INJECT_VAULT_AUTH_PATH
                    value: auth/downstream-sol
                  - name: AGENT_INJECT_VAULT_IMAGE
                    value: quay.io/openbao/openbao:2.6.6
                  - name: AGENT_INJECT_TLS_AUTO
                    value: openbao-injector
                  - name: AGENT_INJECT_TLS_AUTO_HOSTS
                    value: openbao-injector.openbao-injector.svc
                readinessProbe:
                  httpGet:
                    path: /health/ready
                    port: 8080
                    scheme: HTTPS
                resources:
                  requests:
                    cpu: 50m
                    memory: 64Mi
                  limits:
                    memory: 256Mi
                securityContext:
                  allowPrivilegeEscalation: false
                  capabilities:
                    drop:
                      - ALL
    - apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingWebhookConfiguration
      metadata:
        name: openbao-injector
      webhooks:
        - name: vault.hashicorp.com
          admissionReviewVersions:
            - v1
          sideEffects: None
          clientConfig:
            service:
              name: openbao-injector
              namespace: openbao-injector
              path: /mutate
          rules:
            - operations:
                - CREATE
              apiGroups:
                - ""
              apiVersions:
                - v1
              resources:
                - pods
          failurePolicy: Fail
          matchConditions:
            - name: asks-for-an-agent
              expression: has(object.metadata.annotations) && 'vault.hashicorp.com/agent-inject' in object.metadata.annotations && !(object.metadata.annotations['vault.hashicorp.com/agent-inject'].lowerAscii() in ['false', 'f', '0'])
            - name: is-new
              expression: request.operation == 'CREATE'
luna:
  objects/6/spec/template/spec/containers/0/env/2/value: auth/downstream-luna
terra:
  objects/6/spec/template/spec/containers/0/env/2/value: auth/downstream-terra
home:
  objects/6/spec/template/spec/containers/0/env/2/value: auth/downstream-home
sol with v2.1:
  objects/6/spec/template/spec/containers/0/image: docker.io/hashicorp/vault-k8s:1.7.7
  objects/6/spec/template/spec/containers/0/env/3/value: quay.io/openbao/openbao:2.7.4
