apiVersion: v1
kind: Namespace
metadata:
  name: operator
  labels: { pod-security.kubernetes.io/enforce: restricted }
---
apiVersion: example.net/v1
kind: Widget
metadata: { name: first }
spec: { mode: 0644, enabled: yes, answer: "no" }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: widgets.example.net }
spec:
  group: example.net
  scope: Namespaced
  names: { kind: Widget, plural: widgets }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true }
