sol:
  chart:
    repository: oci://ghcr.io/tinkerbell/charts
    name: tinkerbell
    version: v0.25.0
  namespace:
    name: tinkerbell
    podSecurity: privileged
  values:
    publicIP: 10.101.27.10
    artifactsFileServer: http://10.101.27.11:7173
    trustedProxies:
      - fd00:101:240::/56
      - 10.101.128.0/17
    deployment:
      envs:
        smee:
          dhcpMode: proxy
      resources:
        requests:
          cpu: 100m
          memory: 128Mi
        limits:
          memory: 512Mi
    service:
      type: ClusterIP
    optional:
      kubevip:
        enabled: false
      osie:
        service:
          type: ClusterIP
        deployment:
          strategy:
            type: Recreate
      hookos:
        persistence:
          localPersistentVolume:
            path: /var/lib/hookos
            storageClassName: hookos
  objects:
    - apiVersion: v1
      kind: Service
      metadata:
        name: tinkerbell-machines
        namespace: tinkerbell
        annotations:
          lbipam.cilium.io/ips: 10.101.27.10
          pulumi.com/skipAwait: "true"
      spec:
        type: LoadBalancer
        ipFamilyPolicy: SingleStack
        ipFamilies:
          - IPv4
        externalTrafficPolicy: Cluster
        selector:
          app: tinkerbell
        ports:
          - name: dhcp
            port: 67
            protocol: UDP
            targetPort: dhcp
          - name: tftp
            port: 69
            protocol: UDP
            targetPort: tftp
          - name: syslog
            port: 514
            protocol: UDP
            targetPort: syslog
          - name: ssh
            port: 2222
            protocol: TCP
            targetPort: ssh
          - name: http
            port: 7080
            protocol: TCP
            targetPort: http
          - name: grpc
            port: 42113
            protocol: TCP
            targetPort: grpc
    - apiVersion: v1
      kind: Service
      metadata:
        name: hookos-machines
        namespace: tinkerbell
        annotations:
          lbipam.cilium.io/ips: 10.101.27.11
          pulumi.com/skipAwait: "true"
      spec:
        type: LoadBalancer
        ipFamilyPolicy: SingleStack
        ipFamilies:
          - IPv4
        externalTrafficPolicy: Cluster
        selector:
          app: hookos
        ports:
          - name: hook-http
            port: 7173
            protocol: TCP
            targetPort: hook-http
  machine:
    - nodes: all
      patch:
        machine:
          kubelet:
            extraMounts:
              - destination: /var/lib/hookos
                type: bind
                source: /var/lib/hookos
                options:
                  - bind
                  - rshared
                  - rw
      reason: tinkerbell stores the operating system for installations there, and the kubelet mounts it
luna:
  values/trustedProxies/0: fd00:102:240::/56
  values/trustedProxies/1: 10.102.128.0/17
terra:
  values/trustedProxies/0: fd00:103:240::/56
  values/trustedProxies/1: 10.103.128.0/17
home:
  values/trustedProxies/0: 10.42.0.0/16
  values/trustedProxies/1: null
