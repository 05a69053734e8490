import assert from "node:assert/strict";
import { type KubernetesObject, secretPlaceholder } from "../../../src/addons/addon.ts";
import { type AddonPlan, planAddons } from "../../../src/addons/plan/addon-plan.ts";
import type { Release } from "../../../src/config/index.ts";
import { type Cluster, planned } from "../catalogue/planned.ts";
import { configOf, factsOf } from "./facts.ts";

function pick(values: Record<string, unknown>, ...keys: string[]): Record<string, unknown> {
  return Object.fromEntries(keys.map((key) => [key, values[key]]));
}

function specOf<T>(object: KubernetesObject | undefined): T {
  assert.ok(object, "the object exists");
  return object.spec as T;
}

function kinds({ objects }: AddonPlan): string[] {
  return objects.map(({ kind }) => kind);
}

describe("catalogue: cilium", () => {
  it("peers with BGP where the address plan does", () => {
    const cilium = planned("sol", "cilium");
    const { MTU, bgpControlPlane, l2announcements, k8sClientRateLimit } = cilium.values;
    assert.deepEqual(
      [MTU, bgpControlPlane, l2announcements, k8sClientRateLimit],
      [1450, { enabled: true }, { enabled: false }, undefined],
    );
    assert.deepEqual(kinds(cilium), [
      "CiliumLoadBalancerIPPool",
      "CiliumBGPPeerConfig",
      "CiliumBGPAdvertisement",
      "CiliumBGPClusterConfig",
    ]);
    const inVlan = planned("luna", "cilium");
    assert.deepEqual(inVlan.values.bgpControlPlane, { enabled: true });
    assert.equal(kinds(inVlan).at(-1), "CiliumL2AnnouncementPolicy");
  });

  it("is configured for Talos: KubePrism, its cgroup mount, no kernel modules", () => {
    const { values } = planned("sol", "cilium");
    assert.deepEqual(
      pick(values, "ipam", "kubeProxyReplacement", "k8sServiceHost", "k8sServicePort", "cgroup", "routingMode"),
      {
        ipam: { mode: "kubernetes" },
        kubeProxyReplacement: true,
        k8sServiceHost: "localhost",
        k8sServicePort: 7445,
        cgroup: { autoMount: { enabled: false }, hostRoot: "/sys/fs/cgroup" },
        routingMode: "native",
      },
    );
    assert.ok(!JSON.stringify(values.securityContext).includes("SYS_MODULE"));
    assert.equal(values.bpf, undefined, "bpf.masquerade breaks DNS where Talos forwards it to the host");
  });

  it("peers with the speaker on the same node, whose ASN differs between nodes", () => {
    const { objects } = planned("sol", "cilium");
    const cluster = objects.find(({ kind }) => kind === "CiliumBGPClusterConfig");
    assert.deepEqual(specOf<{ bgpInstances: unknown[] }>(cluster).bgpInstances, [
      {
        name: "cluster",
        localASN: 4_220_101_000,
        peers: [{ name: "node", peerAddress: "::1", peerASN: 0, peerConfigRef: { name: "node" } }],
      },
    ]);
    const peer = objects.find(({ kind }) => kind === "CiliumBGPPeerConfig")?.spec as Record<string, unknown>;
    assert.deepEqual(peer.timers, { keepAliveTimeSeconds: 10, holdTimeSeconds: 30, connectRetryTimeSeconds: 5 });
    assert.deepEqual(
      (peer.families as { afi: string }[]).map(({ afi }) => afi),
      ["ipv6", "ipv4"],
    );
  });

  it("announces the planned load-balancer addresses, or none", () => {
    const pool = planned("terra", "cilium").objects[0];
    assert.deepEqual(pool?.spec, { blocks: [{ cidr: "192.168.11.0/24" }], allowFirstLastIPs: "No" });
    const facts = factsOf("terra");
    const bare = { ...facts, addresses: { ...facts.addresses, loadBalancerRanges: [] } };
    const [cilium] = planAddons(configOf(), bare).addons.filter(({ name }) => name === "cilium");
    assert.deepEqual(cilium?.objects, []);
    assert.deepEqual(cilium?.provides, ["cni", "crd:cilium.io"]);
  });

  it("only announces addresses on the link from workers, if there are any", () => {
    const selectorOf = (cilium: AddonPlan) =>
      specOf<{ nodeSelector: { matchExpressions?: unknown[] } }>(cilium.objects.at(-1)).nodeSelector;
    assert.equal(selectorOf(planned("luna", "cilium")).matchExpressions?.length, 1);
    const facts = factsOf("luna");
    const single = { ...facts, nodes: facts.nodes.slice(0, 1) };
    const [cilium] = planAddons(configOf(), single).addons.filter(({ name }) => name === "cilium");
    assert.deepEqual(selectorOf(cilium as AddonPlan), {});
    const { replicas, podDisruptionBudget } = (cilium as AddonPlan).values.operator as Record<string, unknown>;
    assert.deepEqual([replicas, podDisruptionBudget], [1, { enabled: false, maxUnavailable: 1 }]);
  });

  it("applies its settings", () => {
    const settings = { gatewayApi: false, hubble: false, announcePods: false, l2Announcements: true };
    const cilium = planned("sol", "cilium", { settings }, { "gateway-api": false });
    assert.deepEqual(pick(cilium.values, "gatewayAPI", "hubble"), {
      gatewayAPI: { enabled: false },
      hubble: { enabled: false },
    });
    assert.deepEqual(
      cilium.workloads.map(({ name }) => name),
      ["cilium", "cilium-envoy", "cilium-operator"],
    );
    assert.ok(kinds(cilium).includes("CiliumL2AnnouncementPolicy"));
    assert.ok(!JSON.stringify(cilium.objects).includes("PodCIDR"));
  });
});

describe("catalogue: chart versions that follow the release", () => {
  const table: [string, Partial<Release>, string][] = [
    ["gateway-api", { cilium: "1.18.4" }, "1.3.0"],
    ["gateway-api", { cilium: "1.19.0" }, "1.4.1"],
    ["gateway-api", { cilium: "1.20.1" }, "1.5.1"],
    ["gateway-api", { cilium: "1.20.1", gatewayApi: "1.6.3" }, "1.6.3"],
    ["gateway-api", { cilium: "1.19.0", gatewayApi: "1.6.1" }, "1.4.1"],
    ["envoy-gateway", { cilium: "1.20.1", gatewayApi: "1.6.1" }, "v1.9.0"],
    ["envoy-gateway", { cilium: "1.19.0" }, "v1.7.5"],
    ["envoy-gateway", { cilium: "1.20.1" }, "v1.8.3"],
    ["cloudnative-pg", { kubernetes: "1.9.11" }, "0.26.1"],
    ["cloudnative-pg", { kubernetes: "1.33.13" }, "0.26.1"],
    ["cloudnative-pg", { kubernetes: "1.34.0" }, "0.29.0"],
    ["cloudnative-pg", { kubernetes: "1.35.12" }, "0.29.0"],
  ];
  for (const [name, versions, expected] of table) {
    it(`installs ${name} ${expected} with ${Object.entries(versions).join()}`, () => {
      const facts = factsOf("sol");
      const release = { ...facts.release, gatewayApi: undefined, ...versions };
      const { addons } = planAddons(configOf({ addons: { [name]: true } }), { ...facts, release });
      assert.equal(addons.find((addon) => addon.name === name)?.version, expected);
    });
  }
});

describe("catalogue: metrics-server and kubelet-csr-approver", () => {
  const names: [Cluster, string, boolean][] = [
    ["sol", "solcp01", true],
    ["sol", "solgpu123", true],
    ["sol", "lunacp01", false],
    ["sol", "solcp01.example.net", false],
    ["luna", "lunawk02", true],
  ];
  for (const [cluster, node, approved] of names) {
    it(`${approved ? "approves" : "refuses"} ${node} in ${cluster}`, () => {
      const { values } = planned(cluster, "kubelet-csr-approver");
      assert.equal(new RegExp(values.providerRegex as string).test(node), approved);
    });
  }

  it("includes the names of bare-metal nodes that do not match the rule", () => {
    const facts = factsOf("terra");
    const metal = { maintenanceAddress: "192.168.10.31", installDisk: "/dev/sda", extensions: [] };
    const [first] = facts.nodes;
    const nodes = [...facts.nodes, { ...first, name: "k8s-1", vm: undefined, metal }] as typeof facts.nodes;
    const { addons } = planAddons(configOf({ addons: { "kubelet-csr-approver": true } }), { ...facts, nodes });
    const { values } = addons.find(({ name }) => name === "kubelet-csr-approver") as AddonPlan;
    assert.equal(values.providerRegex, "^(terra[a-z]{2,6}[0-9]{2,3}|k8s-1)$");
  });

  it("makes kubelets request certificates, so that metrics-server can verify them", () => {
    const approver = planned("sol", "kubelet-csr-approver");
    assert.deepEqual(approver.machine[0]?.patch, {
      machine: { kubelet: { extraArgs: { "rotate-server-certificates": "true" } } },
    });
    const { values, after } = planned("sol", "metrics-server", true, { "kubelet-csr-approver": true });
    assert.ok(!JSON.stringify(values).includes("insecure"));
    assert.deepEqual(after, ["kubelet-csr-approver"]);
  });
});

describe("catalogue: cert-manager", () => {
  it("creates a certificate authority for the cluster by default", () => {
    const addon = planned("sol", "cert-manager");
    assert.deepEqual(
      addon.objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`),
      ["ClusterIssuer self-signed", "Certificate cluster-ca", "ClusterIssuer cluster-ca"],
    );
    assert.deepEqual(addon.provides, [
      "crd:cert-manager.io",
      "cluster-issuer:self-signed",
      "cluster-issuer:cluster-ca",
      "secret:cert-manager/cluster-ca",
    ]);
    assert.deepEqual(addon.secrets, []);
    assert.equal(addon.namespace.podSecurity, "restricted");
  });

  it("supports ACME with DNS challenges, and reads the token from a Secret", () => {
    const acme = { email: "ops@example.net", solver: { type: "cloudflare", zones: ["example.net"] } };
    const addon = planned("sol", "cert-manager", { settings: { clusterCa: false, acme } });
    assert.deepEqual(addon.objects, [
      {
        apiVersion: "cert-manager.io/v1",
        kind: "ClusterIssuer",
        metadata: { name: "acme" },
        spec: {
          acme: {
            email: "ops@example.net",
            server: "https://acme-v02.api.letsencrypt.org/directory",
            privateKeySecretRef: { name: "acme-account" },
            solvers: [
              {
                dns01: { cloudflare: { apiTokenSecretRef: { name: "cloudflare-api-token", key: "api-token" } } },
                selector: { dnsZones: ["example.net"] },
              },
            ],
          },
        },
      },
    ]);
    assert.deepEqual(
      addon.secrets.map(({ configKey, namespace, name, keys }) => [configKey, namespace, name, keys]),
      [["cloudflareToken", "cert-manager", "cloudflare-api-token", { "api-token": secretPlaceholder }]],
    );
  });

  it("supports ACME with challenges over a gateway, without a Secret", () => {
    const acme = {
      email: "ops@example.net",
      solver: { type: "gateway", gateway: "public", namespace: "envoy-gateway-system" },
    };
    const more = { "envoy-gateway": { settings: { gateway: {} } } };
    const addon = planned("sol", "cert-manager", { settings: { acme } }, more);
    const { spec } = addon.objects.at(-1) as { spec?: { acme: { solvers: unknown[] } } };
    assert.deepEqual(spec?.acme.solvers, [
      {
        http01: {
          gatewayHTTPRoute: { parentRefs: [{ kind: "Gateway", name: "public", namespace: "envoy-gateway-system" }] },
        },
      },
    ]);
    assert.deepEqual(addon.secrets, []);
  });
});

describe("catalogue: proxmox-csi on different nodes", () => {
  const url = "https://pve01.example.net:8006/api2/json";
  const settings = { url, region: "west", storageClasses: [{ name: "fast", storage: "rbd-vm" }] };
  const sol = factsOf("sol");
  const machines = sol.nodes.map(({ vm: _, ...node }) => node);

  function plan(nodes: typeof sol.nodes) {
    const { addons, problems } = planAddons(configOf({ addons: { "proxmox-csi": { settings } } }), { ...sol, nodes });
    return { problems, driver: addons.find(({ name }) => name === "proxmox-csi") };
  }

  it("runs on nodes with a known host, regardless of their taints", () => {
    const taints = [{ key: "dedicated", value: "games", effect: "NoSchedule" as const }];
    const tainted = sol.nodes.slice(3, 5).map((node) => ({ ...node, settings: { taints } }));
    const { problems, driver } = plan([...sol.nodes.slice(0, 3), ...tainted, ...machines.slice(5)]);
    assert.deepEqual(problems, []);
    const node = driver?.values.node as Record<string, unknown>;
    assert.deepEqual(node.nodeSelector, { "topology.kubernetes.io/region": "west" });
    assert.deepEqual(node.tolerations, [{ key: "dedicated", operator: "Exists", effect: "NoSchedule" }]);
    const labelled = driver?.machine.map(({ nodes, patch }) => [
      (nodes as { name: string }).name,
      (patch as { machine: { nodeLabels: Record<string, string> } }).machine.nodeLabels,
    ]);
    assert.deepEqual(
      labelled?.map(([name]) => name),
      ["solcp01", "solcp02", "solcp03", "solwk01", "solwk02"],
    );
    assert.deepEqual(labelled?.[4]?.[1], {
      "topology.kubernetes.io/region": "west",
      "topology.kubernetes.io/zone": "pve02",
    });
  });

  it("is rejected if no node is a VM with a known host", () => {
    assert.deepEqual(plan(machines).problems, [
      {
        path: "addons.proxmox-csi.settings",
        message: "requires VMs with a known host, and the cluster has none",
        hint: "use longhorn, rook-ceph-cluster or openebs",
      },
    ]);
  });
});

describe("catalogue: proxmox-csi", () => {
  const settings = {
    url: "https://pve01.example.net:8006/api2/json",
    storageClasses: [
      { name: "fast", storage: "rbd-vm", default: true },
      { name: "kept", storage: "rbd-vm", reclaimPolicy: "Retain", filesystem: "xfs" },
    ],
  };

  it("creates storage classes", () => {
    assert.deepEqual(planned("sol", "proxmox-csi", { settings }).values.storageClass, [
      {
        name: "fast",
        storage: "rbd-vm",
        fstype: "ext4",
        reclaimPolicy: "Delete",
        cache: "none",
        ssd: true,
        annotations: { "storageclass.kubernetes.io/is-default-class": "true" },
      },
      { name: "kept", storage: "rbd-vm", fstype: "xfs", reclaimPolicy: "Retain", cache: "none", ssd: true },
    ]);
  });
});

describe("catalogue: argocd", () => {
  it("creates an application of applications for the cluster's folder", () => {
    const configured = { settings: { repository: { url: "https://git.example.net/clusters.git" } } };
    const addon = planned("luna", "argocd", configured);
    const [application] = addon.objects;
    assert.deepEqual(specOf<{ source: unknown }>(application).source, {
      repoURL: "https://git.example.net/clusters.git",
      targetRevision: "HEAD",
      path: "clusters/luna/apps",
      directory: { recurse: true, exclude: "{platform/*,downstream/*}" },
    });
    assert.equal((addon.values.global as { domain: string }).domain, "argocd.luna.example.net");
    assert.deepEqual(addon.secrets, []);
  });

  it("requires the token of a private repository", () => {
    const repository = { url: "https://git.example.net/clusters.git", username: "bot", path: "luna", revision: "main" };
    const [secret] = planned("luna", "argocd", { settings: { repository } }).secrets;
    assert.deepEqual(secret, {
      configKey: "argocdRepositoryToken",
      description: "token of bot for https://git.example.net/clusters.git",
      name: "cluster-repository",
      namespace: "argocd",
      labels: { "argocd.argoproj.io/secret-type": "repository" },
      keys: { type: "git", url: repository.url, username: "bot", password: secretPlaceholder },
    });
  });
});
