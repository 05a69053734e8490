sol:
  namespace:
    name: kube-system
  values: {}
  objects:
    - apiVersion: cilium.io/v2
      kind: CiliumClusterwideNetworkPolicy
      metadata:
        name: default-deny
      spec:
        description: denies traffic that no policy allows, outside the platform's namespaces
        endpointSelector:
          matchExpressions:
            - key: k8s:io.kubernetes.pod.namespace
              operator: NotIn
              values:
                - argocd
                - cert-manager
                - cluster-api-system
                - dev
                - envoy-gateway-system
                - external-secrets
                - kube-node-lease
                - kube-public
                - kube-system
                - media
                - projectsveltos
            - key: k8s:io.kubernetes.pod.namespace
              operator: Exists
        enableDefaultDeny:
          ingress: true
          egress: true
        ingress:
          - fromEntities:
              - host
              - health
              - ingress
          - fromEndpoints:
              - matchExpressions:
                  - key: k8s:io.kubernetes.pod.namespace
                    operator: In
                    values:
                      - argocd
                      - cert-manager
                      - cluster-api-system
                      - dev
                      - envoy-gateway-system
                      - external-secrets
                      - kube-node-lease
                      - kube-public
                      - kube-system
                      - media
                      - projectsveltos
        egress:
          - toEndpoints:
              - matchLabels:
                  k8s:io.kubernetes.pod.namespace: kube-system
                  k8s:k8s-app: kube-dns
            toPorts:
              - ports:
                  - port: "53"
                    protocol: UDP
                  - port: "53"
                    protocol: TCP
                rules:
                  dns:
                    - matchPattern: "*"
          - toEntities:
              - kube-apiserver
luna:
  objects/0/spec/endpointSelector/matchExpressions/0/values/0: cert-manager
  objects/0/spec/endpointSelector/matchExpressions/0/values/1: external-secrets
  objects/0/spec/endpointSelector/matchExpressions/0/values/2: kube-node-lease
  objects/0/spec/endpointSelector/matchExpressions/0/values/3: kube-public
  objects/0/spec/endpointSelector/matchExpressions/0/values/4: kube-system
  objects/0/spec/endpointSelector/matchExpressions/0/values/5: null
  objects/0/spec/endpointSelector/matchExpressions/0/values/6: null
  objects/0/spec/endpointSelector/matchExpressions/0/values/7: null
  objects/0/spec/endpointSelector/matchExpressions/0/values/8: null
  objects/0/spec/endpointSelector/matchExpressions/0/values/9: null
  objects/0/spec/endpointSelector/matchExpressions/0/values/10: null
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/0: cert-manager
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/1: external-secrets
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/2: kube-node-lease
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/3: kube-public
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/4: kube-system
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/5: null
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/6: null
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/7: null
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/8: null
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/9: null
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/10: null
terra:
  objects/0/spec/endpointSelector/matchExpressions/0/values/0: kube-node-lease
  objects/0/spec/endpointSelector/matchExpressions/0/values/1: kube-public
  objects/0/spec/endpointSelector/matchExpressions/0/values/2: kube-system
  objects/0/spec/endpointSelector/matchExpressions/0/values/3: null
  objects/0/spec/endpointSelector/matchExpressions/0/values/4: null
  objects/0/spec/endpointSelector/matchExpressions/0/values/5: null
  objects/0/spec/endpointSelector/matchExpressions/0/values/6: null
  objects/0/spec/endpointSelector/matchExpressions/0/values/7: null
  objects/0/spec/endpointSelector/matchExpressions/0/values/8: null
  objects/0/spec/endpointSelector/matchExpressions/0/values/9: null
  objects/0/spec/endpointSelector/matchExpressions/0/values/10: null
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/0: kube-node-lease
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/1: kube-public
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/2: kube-system
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/3: null
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/4: null
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/5: null
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/6: null
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/7: null
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/8: null
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/9: null
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/10: null
home:
  objects/0/spec/endpointSelector/matchExpressions/0/values/2: external-secrets
  objects/0/spec/endpointSelector/matchExpressions/0/values/3: kube-node-lease
  objects/0/spec/endpointSelector/matchExpressions/0/values/4: kube-public
  objects/0/spec/endpointSelector/matchExpressions/0/values/5: kube-system
  objects/0/spec/endpointSelector/matchExpressions/0/values/6: network
  objects/0/spec/endpointSelector/matchExpressions/0/values/7: openebs-system
  objects/0/spec/endpointSelector/matchExpressions/0/values/8: rook-ceph
  objects/0/spec/endpointSelector/matchExpressions/0/values/9: seaweedfs
  objects/0/spec/endpointSelector/matchExpressions/0/values/10: volsync-system
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/2: external-secrets
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/3: kube-node-lease
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/4: kube-public
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/5: kube-system
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/6: network
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/7: openebs-system
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/8: rook-ceph
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/9: seaweedfs
  objects/0/spec/ingress/1/fromEndpoints/0/matchExpressions/0/values/10: volsync-system
