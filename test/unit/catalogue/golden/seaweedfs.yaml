sol:
  namespace:
    name: seaweedfs
    podSecurity: restricted
  values: {}
  objects:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: seaweedfs
        namespace: seaweedfs
        annotations:
          helm.sh/resource-policy: keep
          argocd.argoproj.io/sync-options: Prune=false
          pulumi.com/skipAwait: "true"
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 100Gi
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata:
        name: seaweedfs
        namespace: seaweedfs
      spec:
        podSelector:
          matchLabels:
            app.kubernetes.io/name: seaweedfs
        ingress:
          - ports:
              - port: 8333
                protocol: TCP
          - from:
              - podSelector: {}
    - apiVersion: v1
      kind: Service
      metadata:
        name: seaweedfs
        namespace: seaweedfs
      spec:
        selector:
          app.kubernetes.io/name: seaweedfs
        ports:
          - name: s3
            port: 8333
    - apiVersion: v1
      kind: Service
      metadata:
        name: seaweedfs-internal
        namespace: seaweedfs
      spec:
        clusterIP: None
        publishNotReadyAddresses: true
        selector:
          app.kubernetes.io/name: seaweedfs
        ports:
          - name: master
            port: 9333
    - apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: seaweedfs
        namespace: seaweedfs
      spec:
        replicas: 1
        strategy:
          type: Recreate
        selector:
          matchLabels:
            app.kubernetes.io/name: seaweedfs
        template:
          metadata:
            labels:
              app.kubernetes.io/name: seaweedfs
          spec:
            automountServiceAccountToken: false
            enableServiceLinks: false
            hostAliases:
              - ip: 127.0.0.1
                hostnames:
                  - seaweedfs-internal.seaweedfs.svc
            securityContext:
              runAsNonRoot: true
              runAsUser: 1000
              runAsGroup: 1000
              fsGroup: 1000
              fsGroupChangePolicy: OnRootMismatch
              seccompProfile:
                type: RuntimeDefault
            containers:
              - name: seaweedfs
                image: docker.io/chrislusf/seaweedfs:4.18
                command:
                  - weed
                  - server
                  - -dir=/data
                  - -ip=seaweedfs-internal.seaweedfs.svc
                  - -ip.bind=0.0.0.0
                  - -filer
                  - -s3
                  - -s3.port.iceberg=0
                  - -s3.allowDeleteBucketNotEmpty=false
                  - -master.volumeSizeLimitMB=1024
                  - -volume.max=1100
                  - -volume.preStopSeconds=0
                envFrom:
                  - secretRef:
                      name: seaweedfs-admin
                env:
                  - name: BUCKETS_MASTER
                    value: seaweedfs-internal.seaweedfs.svc:9333
                ports:
                  - name: s3
                    containerPort: 8333
                readinessProbe:
                  httpGet:
                    path: /healthz
                    port: s3
                resources:
                  requests:
                    cpu: 100m
                    memory: 256Mi
                  limits:
                    memory: 2Gi
                securityContext:
                  allowPrivilegeEscalation: false
                  capabilities:
                    drop:
                      - ALL
                volumeMounts:
                  - name: data
                    mountPath: /data
            volumes:
              - name: data
                persistentVolumeClaim:
                  claimName: seaweedfs
  secrets:
    - configKey: seaweedfsAdminKey
      random: hex32
      description: secret key of the S3 user admin
      name: seaweedfs-admin
      namespace: seaweedfs
      keys:
        AWS_ACCESS_KEY_ID: admin
        AWS_SECRET_ACCESS_KEY: "{value}"
luna: {}
terra: {}
home:
  objects/4/spec/template/spec/containers/0/lifecycle:
    postStart:
      exec:
        command:
          - timeout
          - "300"
          - sh
          - -c
          - |
            ask() { echo "$1" | weed shell -master="$BUCKETS_MASTER"; }
            for bucket in "$@"; do
              while :; do
                if all=$(ask s3.bucket.list 2>&1) && ! echo "$all" | grep -q 'error:'; then
                  echo "$all" | tr -d '>' | awk '{ print $1 }' | grep -qxF -e "$bucket" && break
                  ask "s3.bucket.create -name $bucket"
                fi
                sleep 1
              done
            done
          - buckets
          - photos
sol with v1.5:
  objects/4/spec/template/spec/containers/0/image: docker.io/chrislusf/seaweedfs:4.55
  objects/4/spec/template/spec/containers/0/command/12: -master.telemetry=false
  objects/4/spec/template/spec/containers/0/command/13: -s3.port.lance=0
sol with v2.1:
  objects/4/spec/template/spec/containers/0/image: docker.io/chrislusf/seaweedfs:4.60
