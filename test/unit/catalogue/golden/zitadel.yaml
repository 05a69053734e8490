sol:
  chart:
    repository: https://charts.zitadel.com
    name: zitadel
    version: 9.34.1
  namespace:
    name: zitadel
    podSecurity: baseline
  values:
    replicaCount: 2
    pdb:
      enabled: true
      maxUnavailable: 1
    resources:
      requests:
        cpu: 100m
        memory: 256Mi
      limits:
        memory: 1Gi
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: zitadel
    podSecurityContext:
      seccompProfile:
        type: RuntimeDefault
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
          - ALL
    zitadel:
      masterkeySecretName: zitadel-masterkey
      configmapConfig:
        ExternalDomain: auth.example.net
        ExternalPort: 443
        ExternalSecure: true
        TLS:
          Enabled: false
        Database:
          Postgres:
            Host: zitadel-database-rw
            Port: 5432
            Database: zitadel
            User:
              Username: zitadel
              SSL:
                Mode: verify-full
                RootCert: /database-authority/ca.crt
            Admin:
              Username: zitadel
              SSL:
                Mode: verify-full
                RootCert: /database-authority/ca.crt
        DefaultInstance:
          LoginPolicy:
            AllowRegister: false
          Restrictions:
            DisallowPublicOrgRegistration: true
        FirstInstance:
          Org:
            Name: sol
            Human:
              UserName: admin
              PasswordChangeRequired: true
            Machine:
              MachineKey:
                ExpirationDate: 9999-12-31T23:59:59Z
              Pat:
                ExpirationDate: 9999-12-31T23:59:59Z
            LoginClient:
              Pat:
                ExpirationDate: 9999-12-31T23:59:59Z
    env:
      - name: ZITADEL_DATABASE_POSTGRES_USER_PASSWORD
        valueFrom:
          secretKeyRef:
            name: zitadel-database-app
            key: password
      - name: ZITADEL_DATABASE_POSTGRES_ADMIN_PASSWORD
        valueFrom:
          secretKeyRef:
            name: zitadel-database-app
            key: password
      - name: ZITADEL_FIRSTINSTANCE_ORG_HUMAN_PASSWORD
        valueFrom:
          secretKeyRef:
            name: zitadel-admin
            key: password
    extraManifests:
      - apiVersion: v1
        kind: ConfigMap
        metadata:
          name: '{{ include "zitadel.fullname" . | trunc 44 }}-close-registration'
        data:
          close-registration.sh: |
            set -eu
            fail() {
              echo "cannot close Zitadel's form for registering organizations: $1; disable \"Organization Registration allowed\" in the default settings of its console, and deploy again" >&2
              exit 1
            }
            request() {
              curl --silent --insecure --max-time 10 --retry 10 --retry-max-time 120 --retry-connrefused --output /dev/null \
                --write-out '%{http_code} %{size_download}' --header "Host: $ZITADEL_DOMAIN" "$@"
            }
            form=$(request "$ZITADEL_URL/ui/login/register/org") || fail "$ZITADEL_URL does not answer (curl has exited with $?)"
            if [ "$form" = "404 0" ]; then exit 0; fi
            token=$(printf '%s' "${ADMIN_TOKEN:-}" | tr -d '[:space:]')
            [ -n "$token" ] || fail "the Secret iam-admin-pat has no token"
            answer=$(printf 'Authorization: Bearer %s\n' "$token" |
              request --header @- --header 'Content-Type: application/json' --request PUT \
                --data '{"disallowPublicOrgRegistration": true}' "$ZITADEL_URL/admin/v1/restrictions") ||
              fail "$ZITADEL_URL does not answer (curl has exited with $?)"
            status=$(echo "$answer" | cut -d ' ' -f 1)
            [ "$status" = 200 ] || fail "its API has answered with status $status to the token in the Secret iam-admin-pat"
      - apiVersion: batch/v1
        kind: Job
        metadata:
          name: '{{ include "zitadel.fullname" . | trunc 44 }}-close-registration'
          annotations:
            helm.sh/hook: "{{ if ((.Values.zitadel.configmapConfig.DefaultInstance).Restrictions).DisallowPublicOrgRegistration }}post-install,post-upgrade{{ else }}none{{ end }}"
            helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
        spec:
          backoffLimit: 2
          activeDeadlineSeconds: 600
          template:
            spec:
              restartPolicy: Never
              automountServiceAccountToken: false
              securityContext:
                runAsNonRoot: true
                runAsUser: 1000
                seccompProfile:
                  type: RuntimeDefault
              containers:
                - name: close-registration
                  image: docker.io/alpine/k8s:1.35.6
                  command:
                    - sh
                    - /script/close-registration.sh
                  env:
                    - name: ZITADEL_URL
                      value: http{{ if (.Values.zitadel.configmapConfig.TLS).Enabled }}s{{ end }}://{{ include "zitadel.fullname" . }}:{{ .Values.service.port }}
                    - name: ZITADEL_DOMAIN
                      value: "{{ .Values.zitadel.configmapConfig.ExternalDomain }}"
                    - name: ADMIN_TOKEN
                      valueFrom:
                        secretKeyRef:
                          name: iam-admin-pat
                          key: pat
                          optional: true
                  terminationMessagePolicy: FallbackToLogsOnError
                  resources:
                    requests:
                      cpu: 10m
                      memory: 32Mi
                    limits:
                      memory: 128Mi
                  securityContext:
                    allowPrivilegeEscalation: false
                    readOnlyRootFilesystem: true
                    capabilities:
                      drop:
                        - ALL
                  volumeMounts:
                    - name: script
                      mountPath: /script
                      readOnly: true
              volumes:
                - name: script
                  configMap:
                    name: '{{ include "zitadel.fullname" . | trunc 44 }}-close-registration'
    extraVolumes:
      - name: database-authority
        secret:
          secretName: zitadel-database-ca
          items:
            - key: ca.crt
              path: ca.crt
    extraVolumeMounts:
      - name: database-authority
        mountPath: /database-authority
        readOnly: true
    initJob:
      command: zitadel
      activeDeadlineSeconds: 900
      resources:
        requests:
          cpu: 100m
          memory: 128Mi
        limits:
          memory: 512Mi
    setupJob:
      activeDeadlineSeconds: 600
      resources:
        requests:
          cpu: 100m
          memory: 128Mi
        limits:
          memory: 512Mi
    tools:
      kubectl:
        image:
          tag: 1.35.6
    login:
      replicaCount: 2
      pdb:
        enabled: true
        maxUnavailable: 1
      resources:
        requests:
          cpu: 50m
          memory: 128Mi
        limits:
          memory: 512Mi
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: zitadel-login
      env:
        - name: HOSTNAME
          value: "::"
      gateway:
        httpRoute:
          enabled: true
          parentRefs:
            - name: public
              namespace: envoy-gateway-system
              port: 443
          hostnames:
            - auth.example.net
    gateway:
      httpRoute:
        enabled: true
        parentRefs:
          - name: public
            namespace: envoy-gateway-system
            port: 443
        hostnames:
          - auth.example.net
  objectsBefore:
    - apiVersion: postgresql.cnpg.io/v1
      kind: Cluster
      metadata:
        name: zitadel-database
        namespace: zitadel
      spec:
        instances: 3
        primaryUpdateStrategy: unsupervised
        primaryUpdateMethod: switchover
        enablePDB: true
        bootstrap:
          initdb:
            database: zitadel
            owner: zitadel
        storage:
          size: 10Gi
        resources:
          requests:
            cpu: 100m
            memory: 512Mi
          limits:
            memory: 1Gi
        affinity:
          enablePodAntiAffinity: true
          topologyKey: kubernetes.io/hostname
  secrets:
    - configKey: zitadelMasterkey
      random: hex32
      description: encryption key with 32 characters; it cannot be changed later
      name: zitadel-masterkey
      namespace: zitadel
      keys:
        masterkey: "{value}"
      encrypts:
        data: the secrets in ZITADEL's database
        lengths:
          - 32
    - configKey: zitadelAdminPassword
      random: password
      description: initial password of Zitadel's user admin@sol.auth.example.net, with upper-case and lower-case letters, digits and symbols
      name: zitadel-admin
      namespace: zitadel
      keys:
        password: "{value}"
luna:
  values/zitadel/configmapConfig/FirstInstance/Org/Name: luna
  secrets/1/description: initial password of Zitadel's user admin@luna.auth.example.net, with upper-case and lower-case letters, digits and symbols
terra:
  values/zitadel/configmapConfig/FirstInstance/Org/Name: terra
  secrets/1/description: initial password of Zitadel's user admin@terra.auth.example.net, with upper-case and lower-case letters, digits and symbols
home:
  values/zitadel/configmapConfig/FirstInstance/Org/Name: home
  values/login/env: null
  secrets/1/description: initial password of Zitadel's user admin@home.auth.example.net, with upper-case and lower-case letters, digits and symbols
sol with v1.5:
  values/login/image:
    tag: v4.20.5
  values/image:
    tag: v4.20.5
sol with v2.1:
  values/image/tag: v4.23.2
  values/login/image/tag: v4.23.2
