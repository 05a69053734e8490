/**
 * Settings that no stack file and no example uses, but that affect values or objects. The check runs with each of them,
 * once per Kubernetes version.
 */
import { rootCertificates } from "node:tls";

const gateway = { name: "public", namespace: "envoy-gateway-system", sectionName: "https" };
const host = "app.example.net";
const vault = { url: "https://vault.example.net:8200", authoritySecret: "cluster-ca" };
const certificate = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n";
const otherVault = { url: vault.url, roleId: "a", mount: "roles", namespace: "team", authority: certificate };
const accountVault = { url: vault.url, login: "kubernetes", privateAuthority: true };
const storage = { storageGiB: 20, storageClass: "fast" };
const login = { issuer: "https://auth.example.net", clientId: "platform" };
const endpoints = Object.fromEntries(
  ["authorize", "token", "userinfo"].map((name) => [name, `https://auth.example.net/${name}`]),
);
const one = { replicas: 1 };
const records = {
  domains: ["example.net"],
  annotationPrefix: "outside/",
  sources: ["gateway-grpcroute", "crd"],
};
const repository = { url: "https://git.example.net/clusters.git", username: "git" };
const bucket = {
  endpoint: "http://s3.example.net:8333",
  bucket: "backups",
  accessKeyId: "a",
  publicKey: "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p",
};

export const variations: Readonly<Record<string, readonly Record<string, unknown>[]>> = {
  argocd: [
    {
      repository: { ...repository, layout: "folders", revision: "main" },
      host,
      login: { ...login, exactIssuer: true },
      ...one,
    },
    { repository: { url: repository.url, path: "apps", takesOver: true }, login: { ...login, exactIssuer: false } },
    { repository: { url: repository.url, layout: "downstream" } },
    { repository: { url: repository.url, layout: "downstream-workloads" } },
  ],
  "argocd-agent": [{ principal: host, mode: "autonomous", issuer: "cluster-ca" }],
  "argocd-agent-principal": [{ host, issuer: "cluster-ca" }],
  capsule: [{ ...one, groups: ["tenants.example.net"], forceTenantPrefix: false, privilegedTenants: ["oil"] }],
  "capsule-proxy": [{ ...one, hostnames: [host], loadBalancer: false, issuer: "vault", usernameClaim: "sub" }],
  "cert-manager": [
    {
      ...one,
      vault,
      acme: {
        email: "a@example.net",
        solver: { type: "gateway", gateway: gateway.name, namespace: gateway.namespace },
      },
    },
    {
      gatewayApi: false,
      clusterCa: false,
      dnsServers: ["192.168.1.1", "fd00::1"],
      acme: { email: "a@example.net", solver: { type: "cloudflare", zones: ["example.net"] } },
      vault: { ...otherVault, path: "pki/sign/platform" },
    },
    { vault: accountVault },
  ],
  cilium: [
    { gatewayApi: false, hubble: false, announcePods: false, router: { address: "10.0.60.1", asn: 65000 } },
    { l2Announcements: false, router: { address: "fd00::1", asn: 65000, localAsn: 65001 } },
    { l2Announcements: true },
    { l2Announcements: true, l2NodeSelector: { "example.net/edge": "true" } },
  ],
  cloudflared: [
    {
      account: "0123456789abcdef",
      tunnelName: "platform",
      tunnelId: "6ff42ae2-765d-4adf-8112-31c55c1551ef",
      ingress: [{ hostname: host, service: "http://app.apps.svc", originRequest: { noTLSVerify: true } }],
      ...one,
    },
  ],
  "cloudnative-pg": [one],
  "cluster-api-operator": [{ infrastructure: ["proxmox", "harvester", "tinkerbell"] }],
  coredns: [{ ...one, cacheSeconds: 0 }],
  crossplane: [{ replicas: 2, functions: { "function-other": "xpkg.example.net/functions/other:v1.0.0" } }],
  "envoy-gateway": [
    { replicas: 1, proxies: 1, gateway: { hostnames: [host], issuer: "vault" } },
    { gateway: { hostnames: [host], address: "10.101.27.10", listenerNames: { [host]: "web" } } },
    { gateway: { address: ["10.101.27.10", "fd00:101:1b::10"] } },
  ],
  "external-dns-cloudflare": [{ ...records, policy: "upsert-only", zoneIds: ["0123456789abcdef0123456789abcdef"] }],
  "external-dns-pihole": [{ ...records, policy: "sync", url: "https://pihole.example.net", insecure: true }],
  "external-dns-powerdns": [
    { ...records, policy: "upsert-only", url: "https://dns.example.net", serverId: "a", insecure: true },
    { ...records, url: "https://dns.example.net", ownerId: "home.luna" },
  ],
  "external-secrets": [
    { ...one, vault, infisical: { clientId: "a", project: "platform", environment: "prod", path: "/sub" } },
    { vault: otherVault },
    { vault: accountVault },
  ],
  flux: [
    {
      repository: { ...repository, path: "clusters/all", appsPath: "apps", branch: "next", takesOver: true },
      imageAutomation: true,
    },
  ],
  "harvester-csi": [{ ...one, hostStorageClass: "harvester-fast" }],
  "ingress-nginx": [{ ...one, defaultClass: true }],
  "intel-device-plugins": [{ mappings: ["gpu"], sharedBy: 4 }],
  istiod: [{ ...one, accessLog: true }],
  "kube-prometheus-stack": [
    {
      ...storage,
      login: { ...login, endpoints },
      grafanaHost: host,
      receive: { gateway, host },
      alerts: {
        receivers: {
          chat: { type: "slack", channel: "#ops" },
          hook: { type: "webhook" },
          mail: {
            type: "email",
            to: "a@example.net",
            from: "b@example.net",
            server: "mail.example.net:587",
            username: "c",
          },
        },
        default: "chat",
        routes: [
          { matchers: ["severity = critical"], receiver: "mail", continue: true },
          { matchers: ["severity = warning"], receiver: "chat" },
        ],
        watchdog: "hook",
      },
    },
    {
      report: { url: "https://metrics.example.net/api/v1/write", username: "a", privateAuthority: true },
      storageGiB: 0,
      replicas: 2,
    },
    { report: { url: "https://metrics.example.net/api/v1/write" } },
  ],
  longhorn: [{ dataPath: "/var/mnt/longhorn", copies: 1, defaultClass: false, reclaimPolicy: "Retain" }],
  "metrics-server": [one],
  minio: [
    {
      servers: 1,
      driveGiB: 10,
      storageClass: "fast",
      gateway,
      host,
      buckets: [{ name: "backups", versioning: true }, { name: "logs" }],
    },
  ],
  "nvidia-device-plugin": [{ mappings: ["gpu"] }],
  "network-policies": [
    { deny: ["ingress"], exempt: ["games"], trusted: ["proxy"], allowAllNodes: false, allowControlPlanes: true },
    { deny: ["egress"] },
    { allowAllNodes: true, allowControlPlanes: false },
  ],
  openbao: [
    { replicas: 1, ...storage, issuer: "vault", host, injector: false },
    { selfSetUp: { clusters: ["sol"], domains: ["example.net"] } },
  ],
  openebs: [{ path: "/var/mnt/local", storageClass: "local", defaultClass: true, reclaimPolicy: "Retain" }],
  powerdns: [
    { address: "10.101.27.53" },
    {
      zones: ["example.net"],
      nameserver: "ns.example.net",
      ...one,
      loadBalancer: false,
      databaseInstances: 1,
      ...storage,
    },
  ],
  "proxmox-csi": [
    {
      url: "https://pve01.example.net:8006/api2/json",
      insecure: true,
      authority: certificate,
      storageClasses: [
        { name: "slow", storage: "hdd", default: true, filesystem: "xfs", ssd: false, cache: "writeback" },
        { name: "kept", storage: "ssd", reclaimPolicy: "Retain", cache: "writethrough" },
        { name: "sync", storage: "ssd", cache: "directsync" },
      ],
    },
  ],
  reloader: [{ ...one, all: true }],
  "rook-ceph-cluster": [
    {
      disks: { by: "node", devices: { solwk01: ["/dev/sdb"], solwk02: ["/dev/sdb"], solwk03: ["/dev/sdb"] } },
      blockPools: [{ name: "fast", copies: 2, default: true, reclaimPolicy: "Retain" }, { name: "other" }],
      fileSystem: true,
      snapshots: true,
      encrypted: true,
      onControlPlanes: true,
    },
  ],
  "snapshot-controller": [
    {
      ...one,
      classes: [
        { name: "rbd", driver: "rbd.example.net", default: true, deletionPolicy: "Retain", parameters: { a: "b" } },
        { name: "files", driver: "files.example.net" },
      ],
    },
  ],
  spegel: [{ registries: ["https://docker.io"], login: true }, { login: false }],
  sveltos: [{ telemetry: true, agentless: true }],
  "talos-backup": [
    ...[2, 3, 4, 6, 8, 12].map((everyHours) => ({ ...bucket, everyHours })),
    { ...bucket, everyHours: 24, databases: { generation: 2, restoreFrom: 1 } },
    { ...bucket, objectLock: false, ping: false, allowRetiredKeys: false, publicKey: [bucket.publicKey] },
    {
      ...bucket,
      objectLock: true,
      allowRetiredKeys: true,
      endpoint: "https://s3.example.net",
      authority: rootCertificates[0],
    },
  ],
  tinkerbell: [
    { address: "10.10.40.2", artifactsAddress: "10.10.40.3", dhcp: "reservation" },
    { address: "10.10.40.2", artifactsAddress: "10.10.40.3", dhcp: "auto-proxy" },
  ],
  "trust-manager": [{ ...one, bundle: { name: "own", publicAuthorities: false, secrets: ["cluster-ca", "other"] } }],
  volsync: [{ replicas: 2 }],
  "volsync-kopia": [{ replicas: 2, maintenance: [{ repository: "kopia", schedule: "0 3 * * 0" }] }],
  zitadel: [{ host, gateway, ...one, database: { instances: 1, ...storage } }],
};
