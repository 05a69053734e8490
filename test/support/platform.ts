/** A management cluster with all services for downstream clusters. */
export const repository = "https://git.example.net/platform/clusters.git";

const gateway = { name: "public", namespace: "envoy-gateway-system" };
const vault = { url: "https://openbao-active.openbao.svc:8200", authoritySecret: "cluster-ca" };

export const platformAddons = {
  "cert-manager": { settings: { vault } },
  "cluster-api-operator": { settings: { infrastructure: ["proxmox", "harvester"] } },
  sveltos: true,
  "external-secrets": true,
  reloader: true,
  openebs: { settings: { defaultClass: true } },
  openbao: { settings: { host: "bao.example.net", replicas: 1, selfSetUp: {} } },
  argocd: { settings: { repository: { url: repository } } },
  "argocd-agent-principal": true,
  "envoy-gateway": { settings: { gateway: {} } },
  "kube-prometheus-stack": { settings: { receive: { gateway } } },
  seaweedfs: { settings: { gateway } },
  "cloudnative-pg": true,
  powerdns: { settings: { zones: ["example.net"] } },
  "external-dns-powerdns": {
    settings: { url: "http://powerdns-api.powerdns.svc:8081", domains: ["example.net"], ownerId: "sol" },
  },
};

/** Returns the stack file of the management cluster, with keys of `downstream`. */
export function platformConfig(downstream: object, addons: object = {}): Record<string, unknown> {
  return {
    domain: "sol.example.net",
    machine: { dnsServers: ["10.10.40.1"] },
    addons: { ...platformAddons, ...addons },
    downstream: {
      domain: "example.net",
      kubeRoute: "none",
      network: { dnsServers: ["10.10.40.1"] },
      proxmox: { url: "https://pve01.example.net:8006" },
      harvester: {
        server: "https://harvester.example.net:6443",
        network: "default/vlan40",
        images: { stable: "default/talos" },
        sshKeyPair: "default/unused",
      },
      ...downstream,
    },
  };
}
