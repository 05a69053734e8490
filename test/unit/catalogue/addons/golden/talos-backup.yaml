sol:
  namespace:
    name: talos-backup
    podSecurity: restricted
  values: {}
  objects:
    - apiVersion: talos.dev/v1alpha1
      kind: ServiceAccount
      metadata:
        name: talos-backup
        namespace: talos-backup
      spec:
        roles:
          - os:etcd:backup
    - apiVersion: batch/v1
      kind: CronJob
      metadata:
        name: talos-backup
        namespace: talos-backup
      spec:
        schedule: 7 */1 * * *
        timeZone: Etc/UTC
        concurrencyPolicy: Forbid
        jobTemplate:
          spec:
            backoffLimit: 2
            activeDeadlineSeconds: 3000
            template:
              spec:
                restartPolicy: Never
                automountServiceAccountToken: false
                securityContext:
                  runAsNonRoot: true
                  runAsUser: 1000
                  runAsGroup: 1000
                  seccompProfile:
                    type: RuntimeDefault
                tolerations:
                  - key: node-role.kubernetes.io/control-plane
                    operator: Exists
                    effect: NoSchedule
                initContainers:
                  - name: snapshot
                    image: ghcr.io/siderolabs/talos-backup:v0.1.0-beta.3-10-gb9fd478
                    command:
                      - /talos-backup
                    workingDir: /tmp
                    env:
                      - name: CUSTOM_S3_ENDPOINT
                        value: https://s3.example.net
                      - name: AWS_REGION
                        value: us-east-1
                      - name: BUCKET
                        value: backups
                      - name: S3_PREFIX
                        value: etcd/sol
                      - name: CLUSTER_NAME
                        value: sol
                      - name: AGE_X25519_PUBLIC_KEY
                        value: age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p
                      - name: USE_PATH_STYLE
                        value: "true"
                      - name: HOME
                        value: /tmp
                    envFrom:
                      - secretRef:
                          name: backup-store
                    terminationMessagePolicy: FallbackToLogsOnError
                    resources:
                      requests:
                        cpu: 50m
                        memory: 64Mi
                      limits:
                        memory: 512Mi
                    securityContext:
                      allowPrivilegeEscalation: false
                      readOnlyRootFilesystem: true
                      capabilities:
                        drop:
                          - ALL
                    volumeMounts:
                      - name: tmp
                        mountPath: /tmp
                      - name: talos
                        mountPath: /var/run/secrets/talos.dev
                containers:
                  - name: retention
                    image: docker.io/rclone/rclone:1.71.2
                    args:
                      - delete
                      - :s3:backups/etcd/sol
                      - --min-age=14d
                      - --include=/*.snap.age
                    env:
                      - name: RCLONE_CONFIG
                        value: /dev/null
                      - name: RCLONE_S3_PROVIDER
                        value: Other
                      - name: RCLONE_S3_ENV_AUTH
                        value: "true"
                      - name: RCLONE_S3_ENDPOINT
                        value: https://s3.example.net
                      - name: RCLONE_S3_REGION
                        value: us-east-1
                      - name: RCLONE_USE_SERVER_MODTIME
                        value: "true"
                    envFrom:
                      - secretRef:
                          name: backup-store
                    terminationMessagePolicy: FallbackToLogsOnError
                    resources:
                      requests:
                        cpu: 50m
                        memory: 64Mi
                      limits:
                        memory: 512Mi
                    securityContext:
                      allowPrivilegeEscalation: false
                      readOnlyRootFilesystem: true
                      capabilities:
                        drop:
                          - ALL
                volumes:
                  - name: tmp
                    emptyDir: {}
                  - name: talos
                    secret:
                      secretName: talos-backup
  secrets:
    - configKey: backupSecretKey
      description: secret of the access key for the bucket with backups
      name: backup-store
      namespace: talos-backup
      keys:
        AWS_ACCESS_KEY_ID: orrery
        AWS_SECRET_ACCESS_KEY: "{value}"
  machine:
    - nodes: controlplane
      reason: talos-backup reads snapshots of etcd from the Talos API
      patch:
        machine:
          features:
            kubernetesTalosAPIAccess:
              enabled: true
              allowedRoles:
                - os:etcd:backup
              allowedKubernetesNamespaces:
                - talos-backup
luna:
  objects/1/spec/jobTemplate/spec/template/spec/initContainers/0/env/3/value: etcd/luna
  objects/1/spec/jobTemplate/spec/template/spec/initContainers/0/env/4/value: luna
  objects/1/spec/jobTemplate/spec/template/spec/containers/0/args/1: :s3:backups/etcd/luna
terra:
  objects/1/spec/jobTemplate/spec/template/spec/initContainers/0/env/3/value: etcd/terra
  objects/1/spec/jobTemplate/spec/template/spec/initContainers/0/env/4/value: terra
  objects/1/spec/jobTemplate/spec/template/spec/containers/0/args/1: :s3:backups/etcd/terra
home:
  objects/1/spec/jobTemplate/spec/template/spec/initContainers/0/env/3/value: etcd/home
  objects/1/spec/jobTemplate/spec/template/spec/initContainers/0/env/4/value: home
  objects/1/spec/jobTemplate/spec/template/spec/containers/0/args/1: :s3:backups/etcd/home
