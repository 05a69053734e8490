/** Generates clusters for `importForeign` from patches like those of public repositories. */
import * as fc from "fast-check";
import type { Open } from "./foreign.ts";

export const password = "a-password-of-the-registry";

const remove = { $patch: "delete" };
const document = (kind: string, rest: object) => ({ apiVersion: "v1alpha1", kind, ...rest });
const mount = { destination: "/var/lib/longhorn", source: "/var/lib/longhorn", type: "bind", options: ["bind", "rw"] };
const containerd = {
  path: "/etc/cri/conf.d/20-customization.part",
  op: "create",
  content: "[metrics]\naddress = ':1'\n",
};
const luks = { provider: "luks2", keys: [{ slot: 0, nodeID: {} }] };

/** Patches by the versions that accept them: for each node, and only for control planes. */
const patches: Record<"both" | "older" | "documents", [Open[], Open[]]> = {
  both: [
    [
      { machine: { sysctls: { "vm.nr_hugepages": "1024", "net.ipv6.conf.all.disable_ipv6": "1" } } },
      { machine: { files: [containerd, { path: "/var/etc/a", op: "create", permissions: 0o644, content: "a" }] } },
      { machine: { env: { GRPC_GO_LOG_SEVERITY_LEVEL: "info" } } },
      { machine: { features: { diskQuotaSupport: remove } } },
      { machine: { kernel: { modules: [{ name: "nbd", parameters: ["max_part=8"] }] } } },
      { machine: { udev: { rules: ['SUBSYSTEM=="drm", GROUP="44"'] } } },
      { machine: { registries: { config: { "r.example.net": { auth: { username: "me", password } } } } } },
      { machine: { time: { servers: ["192.168.7.1"] }, certSANs: ["k8s.example.net"] } },
      { persist: remove, debug: true },
      document("VolumeConfig", { name: "STATE", encryption: luks }),
      document("KmsgLogConfig", { name: "logs", url: "tcp://192.168.7.2:514" }),
    ],
    [{ cluster: { etcd: { advertisedSubnets: ["192.168.0.0/16"], extraArgs: { "election-timeout": "5000" } } } }],
  ],
  older: [
    [
      { machine: { kubelet: { extraMounts: [mount], extraConfig: { maxPods: 250 } } } },
      { machine: { kubelet: { nodeIP: { validSubnets: ["192.168.0.0/16"] }, disableManifestsDirectory: false } } },
      { machine: { features: { kubePrism: remove, hostDNS: remove } } },
      { machine: { network: { nameservers: ["192.168.7.1", "9.9.9.9"], disableSearchDomain: true } } },
      { machine: { install: { diskSelector: { size: ">= 100GB" }, disk: remove, wipe: true } } },
      { machine: { nodeLabels: { rack: "r1" }, nodeAnnotations: { "example.net/note": "on" } } },
      { cluster: { discovery: remove, network: { cni: { name: "none" } } } },
    ],
    [
      { cluster: { allowSchedulingOnControlPlanes: true, proxy: { disabled: true } } },
      {
        cluster: {
          apiServer: { auditPolicy: { apiVersion: "audit.k8s.io/v1", kind: "Policy", rules: [{ level: "None" }] } },
        },
      },
      [
        { cluster: { apiServer: { admissionControl: remove } } },
        { cluster: { apiServer: { admissionControl: [{ name: "EventRateLimit", configuration: { limits: [] } }] } } },
      ],
      { cluster: { controllerManager: { extraArgs: { "node-cidr-mask-size": "23" } } } },
      { cluster: { scheduler: { extraArgs: { "bind-address": "0.0.0.0" } }, coreDNS: { disabled: true } } },
    ],
  ],
  documents: [
    [
      document("KubeletConfig", { config: { maxPods: 250 }, extraArgs: { v: "2" } }),
      document("KubeNodeConfig", { labels: { rack: "r1" }, nodeIP: { validSubnets: ["192.168.0.0/16"] } }),
      document("KubePrismConfig", remove),
      document("ResolverConfig", {
        nameservers: [{ address: "192.168.7.1" }],
        hostDNS: { forwardKubeDNSToHost: false },
      }),
      document("SysctlConfig", { params: { "fs.inotify.max_user_watches": "1048576" } }),
      document("DiscoveryServiceConfig", { name: "default", ...remove }),
      document("SecurityProfileConfig", { workloadIsolation: false }),
      document("FilesystemTrimConfig", remove),
      document("UnattendedInstallConfig", { provisioning: { diskSelector: { match: 'disk.transport == "nvme"' } } }),
    ],
    [
      document("KubeNodeConfig", { taints: { "node-role.kubernetes.io/control-plane": remove } }),
      [document("KubeFlannelCNIConfig", remove), document("KubeProxyConfig", { enabled: false })],
      document("KubeAdmissionControlConfig", { name: "PodSecurity", ...remove }),
      document("KubeAPIServerConfig", {
        extraArgs: { "enable-aggregator-routing": "true" },
        certExtraSANs: ["127.0.0.1"],
      }),
      document("KubeCoreDNSConfig", { enabled: false }),
      document("KubeInlineManifestConfig", {
        name: "a",
        manifest: "{ apiVersion: v1, kind: Namespace, metadata: { name: a } }",
      }),
    ],
  ],
};

/** Returns ways to give a node its address: by default, by DHCP, static, with a side VLAN, and with documents. */
function linksOf(address: string, hasDocuments: boolean): Open[] {
  const own = { addresses: [address], routes: [{ network: "0.0.0.0/0", gateway: "192.168.7.1" }] };
  const entry = (link: object) => [{ machine: { network: { interfaces: [link] } } }];
  const link = { name: "eno1", addresses: [{ address }], routes: [{ gateway: "192.168.7.1" }] };
  return [
    { dhcp: true, links: [] },
    { dhcp: true, links: entry({ deviceSelector: { physical: true }, dhcp: true }) },
    { links: entry({ interface: "eno1", ...own }) },
    { links: entry({ interface: "eno1", ...own, vlans: [{ vlanId: 20, dhcp: true }] }) },
    ...(hasDocuments ? [{ links: [document("LinkConfig", link)] }] : []),
  ];
}

const schematics = [
  undefined,
  { customization: { extraKernelArgs: ["iommu=pt"], systemExtensions: { officialExtensions: ["siderolabs/i915"] } } },
];

export const forms = [
  { talos: "v1.13.9", format: "v1.13" },
  { talos: "v1.14.1", format: "v1.14" },
  { talos: "v1.13.9", format: "v1.7" },
  { talos: "v1.14.1", format: "v1.13" },
];

/** Returns clusters with one control plane and up to one worker. A patch is for all nodes or for one. */
export function foreignClusters(format: string): fc.Arbitrary<Open> {
  const own = patches[format === "v1.14" ? "documents" : "older"];
  const forNodes = [...patches.both[0], ...own[0]].filter((patch) => format !== "v1.7" || !patch.machine?.features);
  const nodeOf = (name: string, role: string, address: string, others: Open[]) =>
    fc
      .record({
        link: fc.constantFrom(...linksOf(address, format !== "v1.7")),
        schematic: fc.constantFrom(...schematics),
        hasName: fc.boolean(),
        list: fc.subarray(others, { maxLength: Math.min(others.length, 10) }),
      })
      .map(({ link: { links, dhcp }, schematic, hasName, list }) => {
        const hostname =
          format === "v1.7"
            ? { machine: { network: { hostname: name } } }
            : document("HostnameConfig", { auto: "off", hostname: name });
        return {
          name,
          role,
          address,
          dhcp,
          schematic,
          patches: [...links, ...(hasName ? [hostname] : []), ...list.flat()],
        };
      });
  // Nodes must agree on the domain.
  const domain =
    format === "v1.14"
      ? document("KubeNetworkConfig", { dnsDomain: "home.local" })
      : { cluster: { network: { dnsDomain: "home.local" } } };
  return fc.subarray([...forNodes, domain]).chain((common) => {
    const others = forNodes.filter((patch) => !common.includes(patch));
    const first = nodeOf("one", "controlplane", "192.168.7.11/24", [...others, ...patches.both[1], ...own[1]]);
    const second = fc.option(nodeOf("two", "worker", "192.168.7.21/24", others), { nil: undefined });
    return fc.tuple(first, second).map((nodes) => ({
      ...{ format, endpoint: "https://192.168.7.11:6443", patches: common },
      nodes: nodes.filter(Boolean),
    }));
  });
}
