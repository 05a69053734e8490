sol:
  namespace:
    name: powerdns
    podSecurity: restricted
  values: {}
  objectsBefore:
    - apiVersion: postgresql.cnpg.io/v1
      kind: Cluster
      metadata:
        name: powerdns-database
        namespace: powerdns
      spec:
        instances: 3
        primaryUpdateStrategy: unsupervised
        primaryUpdateMethod: switchover
        enablePDB: true
        bootstrap:
          initdb:
            database: powerdns
            owner: powerdns
        storage:
          size: 5Gi
        resources:
          requests:
            cpu: 50m
            memory: 256Mi
          limits:
            memory: 512Mi
        affinity:
          enablePodAntiAffinity: true
          topologyKey: kubernetes.io/hostname
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: powerdns
        namespace: powerdns
      data:
        pdns.conf: |
          launch=gpgsql
          gpgsql-host=powerdns-database-rw
          gpgsql-dbname=powerdns
          gpgsql-user=powerdns
          gpgsql-dnssec=yes
          local-address=::, 0.0.0.0
          local-port=5300
          default-soa-edit=INCEPTION-INCREMENT
          default-soa-content=ns1.@ hostmaster.@ 0 10800 3600 604800 10
          include-dir=/etc/powerdns/pdns.d
        webserver-address: "::"
  objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: powerdns
        namespace: powerdns
        labels:
          app.kubernetes.io/name: powerdns
          app.kubernetes.io/component: server
        annotations:
          pulumi.com/timeoutSeconds: "900"
      spec:
        replicas: 2
        selector:
          matchLabels:
            app.kubernetes.io/name: powerdns
            app.kubernetes.io/component: server
        strategy:
          type: RollingUpdate
          rollingUpdate:
            maxUnavailable: 0
        template:
          metadata:
            labels:
              app.kubernetes.io/name: powerdns
              app.kubernetes.io/component: server
          spec:
            automountServiceAccountToken: false
            enableServiceLinks: false
            priorityClassName: system-cluster-critical
            securityContext:
              runAsNonRoot: true
              runAsUser: 953
              runAsGroup: 953
              fsGroup: 953
              seccompProfile:
                type: RuntimeDefault
            topologySpreadConstraints:
              - maxSkew: 1
                topologyKey: kubernetes.io/hostname
                whenUnsatisfiable: ScheduleAnyway
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: powerdns
                    app.kubernetes.io/component: server
            initContainers:
              - name: schema
                image: docker.io/powerdns/pdns-auth-50:5.0.7
                command:
                  - cp
                  - /usr/local/share/doc/pdns/schema.pgsql.sql
                  - /schema/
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
                volumeMounts:
                  - name: schema
                    mountPath: /schema
              - env:
                  - name: PGHOST
                    value: powerdns-database-rw
                  - name: PGDATABASE
                    value: powerdns
                  - name: PGUSER
                    value: powerdns
                  - name: PGPASSWORD
                    valueFrom:
                      secretKeyRef:
                        name: powerdns-database-app
                        key: password
                  - name: PGSSLMODE
                    value: verify-full
                  - name: PGSSLROOTCERT
                    value: /database-authority/ca.crt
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
                name: tables
                image: docker.io/library/postgres:17.11-alpine3.24
                command:
                  - sh
                  - -c
                  - |-
                    if [ -z "$(psql -tAc "select to_regclass('public.domains')")" ]; then
                      psql --single-transaction --set ON_ERROR_STOP=1 --file /schema/schema.pgsql.sql
                    fi
                volumeMounts:
                  - name: schema
                    mountPath: /schema
                  - name: database-authority
                    mountPath: /database-authority
                    readOnly: true
              - env:
                  - name: PGHOST
                    value: powerdns-database-rw
                  - name: PGDATABASE
                    value: powerdns
                  - name: PGUSER
                    value: powerdns
                  - name: PGPASSWORD
                    valueFrom:
                      secretKeyRef:
                        name: powerdns-database-app
                        key: password
                  - name: PGSSLMODE
                    value: verify-full
                  - name: PGSSLROOTCERT
                    value: /database-authority/ca.crt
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
                name: zones
                image: docker.io/powerdns/pdns-auth-50:5.0.7
                command:
                  - sh
                  - -ec
                  - pdnsutil list-zone example.net >/dev/null || pdnsutil create-zone example.net ns1.example.net
                volumeMounts:
                  - name: configuration
                    mountPath: /etc/powerdns/pdns.conf
                    subPath: pdns.conf
                  - name: database-authority
                    mountPath: /database-authority
                    readOnly: true
            containers:
              - env:
                  - name: PGHOST
                    value: powerdns-database-rw
                  - name: PGDATABASE
                    value: powerdns
                  - name: PGUSER
                    value: powerdns
                  - name: PGPASSWORD
                    valueFrom:
                      secretKeyRef:
                        name: powerdns-database-app
                        key: password
                  - name: PGSSLMODE
                    value: verify-full
                  - name: PGSSLROOTCERT
                    value: /database-authority/ca.crt
                  - name: PDNS_AUTH_API_KEY
                    valueFrom:
                      secretKeyRef:
                        name: powerdns-api
                        key: key
                  - name: WEBSERVER_ADDRESS
                    valueFrom:
                      configMapKeyRef:
                        name: powerdns
                        key: webserver-address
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
                name: server
                image: docker.io/powerdns/pdns-auth-50:5.0.7
                args:
                  - --webserver-address=$(WEBSERVER_ADDRESS)
                  - --webserver-allow-from=0.0.0.0/0,::/0
                ports:
                  - name: dns
                    containerPort: 5300
                    protocol: UDP
                  - name: dns-tcp
                    containerPort: 5300
                    protocol: TCP
                  - name: api
                    containerPort: 8081
                    protocol: TCP
                readinessProbe:
                  tcpSocket:
                    port: dns-tcp
                  periodSeconds: 5
                livenessProbe:
                  tcpSocket:
                    port: dns-tcp
                  initialDelaySeconds: 30
                  periodSeconds: 20
                volumeMounts:
                  - name: configuration
                    mountPath: /etc/powerdns/pdns.conf
                    subPath: pdns.conf
                  - name: database-authority
                    mountPath: /database-authority
                    readOnly: true
            volumes:
              - name: configuration
                configMap:
                  name: powerdns
              - name: schema
                emptyDir: {}
              - name: database-authority
                secret:
                  secretName: powerdns-database-ca
                  items:
                    - key: ca.crt
                      path: ca.crt
    - apiVersion: v1
      kind: Service
      metadata:
        namespace: powerdns
        labels:
          app.kubernetes.io/name: powerdns
          app.kubernetes.io/component: server
        annotations:
          pulumi.com/skipAwait: "true"
          external-dns.alpha.kubernetes.io/hostname: ns1.example.net
        name: powerdns
      spec:
        type: LoadBalancer
        ipFamilyPolicy: RequireDualStack
        ipFamilies:
          - IPv6
          - IPv4
        selector:
          app.kubernetes.io/name: powerdns
          app.kubernetes.io/component: server
        ports:
          - name: dns
            port: 53
            targetPort: dns
            protocol: UDP
          - name: dns-tcp
            port: 53
            targetPort: dns-tcp
            protocol: TCP
    - apiVersion: v1
      kind: Service
      metadata:
        namespace: powerdns
        labels:
          app.kubernetes.io/name: powerdns
          app.kubernetes.io/component: server
        annotations:
          pulumi.com/skipAwait: "true"
        name: powerdns-api
      spec:
        selector:
          app.kubernetes.io/name: powerdns
          app.kubernetes.io/component: server
        ports:
          - name: api
            port: 8081
            targetPort: api
            protocol: TCP
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata:
        name: powerdns
        namespace: powerdns
      spec:
        maxUnavailable: 1
        selector:
          matchLabels:
            app.kubernetes.io/name: powerdns
            app.kubernetes.io/component: server
  secrets:
    - configKey: powerdnsApiKey
      random: hex32
      description: key of the PowerDNS API
      name: powerdns-api
      namespace: powerdns
      keys:
        key: "{value}"
luna: {}
terra: {}
home:
  objectsBefore/1/data/pdns.conf: |
    launch=gpgsql
    gpgsql-host=powerdns-database-rw
    gpgsql-dbname=powerdns
    gpgsql-user=powerdns
    gpgsql-dnssec=yes
    local-address=0.0.0.0
    local-port=5300
    default-soa-edit=INCEPTION-INCREMENT
    default-soa-content=ns1.@ hostmaster.@ 0 10800 3600 604800 10
    include-dir=/etc/powerdns/pdns.d
  objectsBefore/1/data/webserver-address: 0.0.0.0
  objects/1/spec/ipFamilyPolicy: SingleStack
  objects/1/spec/ipFamilies/0: IPv4
  objects/1/spec/ipFamilies/1: null
sol with v2.1:
  objects/0/spec/template/spec/initContainers/0/image: docker.io/powerdns/pdns-auth-50:5.0.11
  objects/0/spec/template/spec/initContainers/2/image: docker.io/powerdns/pdns-auth-50:5.0.11
  objects/0/spec/template/spec/containers/0/image: docker.io/powerdns/pdns-auth-50:5.0.11
