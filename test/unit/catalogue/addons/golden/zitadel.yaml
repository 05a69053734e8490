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
