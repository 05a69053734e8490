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
                    command:
                      - sh
                      - -c
                      - |
                        set -eu
                        rclone delete "$VOLUMES" --include '/*/*/*/locks/*' --min-age 30m --verbose || echo "cannot delete stale locks" >&2
                        set -eu
                        claims=$(cut -d . -f 2 "$TOKEN_FILE" | tr _- /+ | awk '{ while (length($0) % 4) $0 = $0 "="; print }' | base64 -d)
                        account=$(printf '%s\n' "$claims" | sed -n 's/.*"serviceaccount":{[^}]*"uid":"\([0-9a-f-]*\)".*/\1/p')
                        if [ -z "$account" ]; then
                          echo "the token of the service account has no UID" >&2
                          exit 1
                        fi
                        mkdir -p kept
                        rclone copy "$FOLDER" . --include '/kept/*.txt'
                        list="kept/account-$account.txt"
                        if [ ! -f "$list" ]; then
                          rclone lsf "$FOLDER" --files-only --include "$PATTERN" --format tp >all.txt
                          sort all.txt | sed '$d' | cut -d ';' -f 2 >"$list"
                          rclone copyto "$list" "$FOLDER/$list"
                        fi
                        set -eu
                        : "${account:?}"
                        mkdir -p writers
                        rclone copy "$FOLDER" . --include "/writers/$account"
                        touch "writers/$account"
                        rclone lsf "$FOLDER" --recursive --files-only --include '/writers/*' --format tp >writers.txt
                        others=$(sed "/$account/d" writers.txt | sort)
                        if [ "$others" != "$(cat "writers/$account")" ]; then
                          echo "another cluster has written to $FOLDER, so its snapshots do not expire; give each site its own bucket" >&2
                          rclone lsf "$FOLDER" --files-only --include "$PATTERN" >"kept/shared-$account.txt"
                          rclone copyto "kept/shared-$account.txt" "$FOLDER/kept/shared-$account.txt"
                        fi
                        printf '%s\n' "$others" >"writers/$account"
                        rclone copyto --ignore-times "writers/$account" "$FOLDER/writers/$account"
                        set -eu
                        mkdir -p kept
                        find kept -type f -exec cat {} + >kept.txt
                        rclone lsf "$FOLDER" --files-only --include "$PATTERN" --format tp >all.txt
                        rclone lsf "$FOLDER" --files-only --include "$PATTERN" --min-age "$KEEP_DAYS"d >old.txt
                        sort -r all.txt >sorted.txt
                        awk -F ';' -v minimum="$KEEP_AT_LEAST" '
                          FILENAME == "kept.txt" { kept[$0]; next }
                          FILENAME == "old.txt" { old[$0]; next }
                          !($2 in kept) && ++count > minimum + 0 && ($2 in old) { print $2 }
                        ' kept.txt old.txt sorted.txt >expired.txt
                        if [ -s expired.txt ]; then rclone delete "$FOLDER" --files-from-raw expired.txt --verbose; fi
                    workingDir: /tmp
                    env:
                      - name: FOLDER
                        value: :s3:backups/etcd/sol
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
                      - name: RCLONE_S3_NO_CHECK_BUCKET
                        value: "true"
                      - name: RCLONE_USE_SERVER_MODTIME
                        value: "true"
                      - name: VOLUMES
                        value: :s3:backups/data/sol/volume
                      - name: PATTERN
                        value: /*T??:??:*[0-9Z].snap.age
                      - name: KEEP_DAYS
                        value: "14"
                      - name: KEEP_AT_LEAST
                        value: "7"
                      - name: TOKEN_FILE
                        value: /account/token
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
                      - name: account
                        mountPath: /account
                volumes:
                  - name: tmp
                    emptyDir: {}
                  - name: talos
                    secret:
                      secretName: talos-backup
                  - name: account
                    projected:
                      sources:
                        - serviceAccountToken:
                            path: token
                            audience: talos-backup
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
  objects/1/spec/jobTemplate/spec/template/spec/containers/0/env/0/value: :s3:backups/etcd/luna
  objects/1/spec/jobTemplate/spec/template/spec/containers/0/env/8/value: :s3:backups/data/luna/volume
terra:
  objects/1/spec/jobTemplate/spec/template/spec/initContainers/0/env/3/value: etcd/terra
  objects/1/spec/jobTemplate/spec/template/spec/initContainers/0/env/4/value: terra
  objects/1/spec/jobTemplate/spec/template/spec/containers/0/env/0/value: :s3:backups/etcd/terra
  objects/1/spec/jobTemplate/spec/template/spec/containers/0/env/8/value: :s3:backups/data/terra/volume
home:
  objects/1/spec/jobTemplate/spec/template/spec/initContainers/0/env/3/value: etcd/home
  objects/1/spec/jobTemplate/spec/template/spec/initContainers/0/env/4/value: home
  objects/1/spec/jobTemplate/spec/template/spec/containers/0/env/0/value: :s3:backups/etcd/home
  objects/1/spec/jobTemplate/spec/template/spec/containers/0/env/8/value: :s3:backups/data/home/volume
