/**
 * Maps the older v1alpha1 keys of Talos' main document to the separate documents that replace them from Talos 1.14 on.
 * The keys are called the older form, and the documents the newer form.
 * Source: github.com/siderolabs/talos, v1.14.1: `V1Alpha1ConflictValidate` in pkg/machinery/config/types.
 */
import * as codecs from "./codecs.ts";

/** A key of a document, the older key with the same meaning, and how their values differ. */
type Field = readonly [key: string, older: string, codec?: codecs.Codec];

export interface Kind {
  fields?: readonly Field[];
  /** Older list with an entry for each document. The older keys of `fields` are then those of an entry. */
  list?: string;
  /** Older key with the value `on` if the document exists. */
  switch?: { older: string; on: unknown; off: unknown /** Required keys. */; defaults?: Record<string, unknown> };
  /** Older keys whose value the document implies. */
  implies?: Record<string, unknown>;
}

/** Settings that Talos only accepts in one form at a time. */
export interface Section {
  olderKeys: readonly string[];
  kinds: Record<string, Kind>;
  /** First version of Talos that reads the documents. @default v1.14 */
  since?: string;
  /** Whether a cluster of the newer form has the documents without a patch. @default true */
  isDefault?: boolean;
  /** Whether Talos rejects the documents on workers. @default false */
  isOfControlPlanes?: boolean;
  /** Whether the section always stays in the form that Talos generates, whatever the patches use. @default false */
  isFixed?: boolean;
  /** Main document with the defaults of the older form, which saves two runs of `talosctl`. @default generated */
  olderDefaults?: Record<string, unknown>;
}

const below = (parent: string, keys: string): Field[] => keys.split(" ").map((key) => [key, `${parent}.${key}`]);

function manager(kind: string, name: string, more: string): Section {
  const fields: Field[] = [
    ...below(`cluster.${name}`, `image extraArgs env resources ${more}`.trim()),
    ["enabled", `machine.controlPlane.${name}.disabled`, codecs.opposite],
  ];
  const olderKeys = [`cluster.${name}`, `machine.controlPlane.${name}`];
  return { olderKeys, kinds: { [kind]: { fields } }, isOfControlPlanes: true };
}

function workload(kind: string, name: string, keys: string): Section {
  const fields: Field[] = [["enabled", `cluster.${name}.disabled`, codecs.opposite], ...below(`cluster.${name}`, keys)];
  return { olderKeys: [`cluster.${name}`], kinds: { [kind]: { fields } }, isOfControlPlanes: true };
}

function ofFields(kind: string, fields: Field[], rest: Partial<Section> = {}): Section {
  return { olderKeys: fields.map(([, older]) => older), kinds: { [kind]: { fields } }, ...rest };
}

export const nodeKind = "KubeNodeConfig";

/**
 * Talos 1.15 generates these documents instead of `cluster.etcd`, which it still accepts. Orrery reads them, and always
 * writes the older keys. Source: github.com/siderolabs/talos, v1.15.0: pkg/machinery/config/types/etcd.
 */
export const etcdSection: Section = {
  olderKeys: ["cluster.etcd"],
  since: "v1.15",
  isDefault: false,
  isFixed: true,
  kinds: {
    EtcdCAConfig: { fields: [["issuingCA", "cluster.etcd.ca", codecs.authority]] },
    EtcdMemberConfig: { fields: below("cluster.etcd", "image extraArgs advertisedSubnets listenSubnets") },
  },
};

export const sections: readonly Section[] = [
  // Must come before the kubelet's section, because some of these older keys are also below `machine.kubelet`.
  ofFields(nodeKind, [
    ...below("machine.kubelet", "nodeIP registerWithFQDN skipNodeRegistration"),
    ["labels", "machine.nodeLabels"],
    ["annotations", "machine.nodeAnnotations"],
    ["taints", "machine.nodeTaints"],
  ]),
  {
    olderKeys: ["machine.kubelet"],
    kinds: {
      KubeletConfig: {
        fields: [
          ...below("machine.kubelet", "image extraArgs clusterDNS defaultRuntimeSeccompProfileEnabled"),
          ["config", "machine.kubelet.extraConfig"],
        ],
        implies: { "machine.kubelet.disableManifestsDirectory": true },
      },
      KubeCredentialProviderConfig: { fields: [["configuration", "machine.kubelet.credentialProviderConfig"]] },
    },
  },
  {
    olderKeys: ["cluster.apiServer"],
    isOfControlPlanes: true,
    kinds: {
      KubeAPIServerConfig: {
        fields: [
          ...below("cluster.apiServer", "image env resources"),
          ["extraArgs", "cluster.apiServer.extraArgs", codecs.apiServerFlags],
          ["certExtraSANs", "cluster.apiServer.certSANs"],
          ["apiPort", "cluster.controlPlane.localAPIServerPort"],
        ],
      },
      KubeAdmissionControlConfig: {
        list: "cluster.apiServer.admissionControl",
        fields: [["configuration", "configuration"]],
      },
      KubeAuditPolicyConfig: { fields: [["configuration", "cluster.apiServer.auditPolicy"]] },
      KubeAuthenticationConfig: {},
      KubeAuthorizerConfig: {},
    },
  },
  manager("KubeControllerManagerConfig", "controllerManager", ""),
  manager("KubeSchedulerConfig", "scheduler", "config"),
  // The flags of kube-proxy have no counterpart: with its document, it also reads a file, which overrides most of them.
  workload("KubeProxyConfig", "proxy", "image mode"),
  workload("KubeCoreDNSConfig", "coreDNS", "image"),
  {
    olderKeys: ["cluster.network"],
    kinds: {
      KubeNetworkConfig: {
        fields: [
          ["dnsDomain", "cluster.network.dnsDomain"],
          ["podSubnets", "cluster.network.podSubnets", codecs.podRanges],
          ["serviceSubnets", "cluster.network.serviceSubnets", codecs.serviceRanges],
          ["nodeCIDRMaskSizeIPv4", "cluster.controllerManager.extraArgs.node-cidr-mask-size-ipv4", codecs.flag],
          ["nodeCIDRMaskSizeIPv6", "cluster.controllerManager.extraArgs.node-cidr-mask-size-ipv6", codecs.flag],
        ],
      },
      KubeFlannelCNIConfig: {
        fields: below("cluster.network.cni.flannel", "extraArgs kubeNetworkPoliciesEnabled"),
        switch: {
          ...{ older: "cluster.network.cni.name", on: "flannel", off: "none" },
          defaults: { backendType: "vxlan", backendPort: 4789 },
        },
      },
    },
  },
  {
    olderKeys: ["machine.features.kubePrism"],
    kinds: {
      KubePrismConfig: {
        fields: below("machine.features.kubePrism", "port"),
        switch: { older: "machine.features.kubePrism.enabled", on: true, off: false },
      },
    },
  },
  ofFields("ResolverConfig", [
    ["nameservers", "machine.network.nameservers", codecs.nameServers],
    ["searchDomains.domains", "machine.network.searchDomains"],
    ["searchDomains.disableDefault", "machine.network.disableSearchDomain"],
    ["hostDNS", "machine.features.hostDNS"],
  ]),
  { olderKeys: ["cluster.discovery"], kinds: { DiscoveryServiceConfig: {} } },
  ofFields(
    "TimeSyncConfig",
    [
      ["enabled", "machine.time.disabled", codecs.opposite],
      ["bootTimeout", "machine.time.bootTimeout"],
      ["ntp.servers", "machine.time.servers", codecs.timeServers],
      ["ptp.devices", "machine.time.servers", codecs.onlyRead],
    ],
    { olderKeys: ["machine.time"], isDefault: false },
  ),
  {
    olderKeys: ["machine.features.kubernetesTalosAPIAccess"],
    isDefault: false,
    kinds: {
      KubeTalosAPIAccessConfig: {
        fields: below("machine.features.kubernetesTalosAPIAccess", "allowedRoles allowedKubernetesNamespaces"),
        switch: { older: "machine.features.kubernetesTalosAPIAccess.enabled", on: true, off: false },
      },
    },
  },
  {
    // Orrery selects the disk with the older keys, which have no counterpart, so they replace the generated document.
    olderKeys: ["machine.install"],
    olderDefaults: { machine: { install: { disk: "/dev/sda", wipe: false, grubUseUKICmdline: true } } },
    kinds: {
      UnattendedInstallConfig: {
        fields: [
          ["installer.image", "machine.install.image", codecs.onlyRead],
          ["provisioning.wipe", "machine.install.wipe", codecs.onlyRead],
          ["provisioning.diskSelector", "machine.install.diskSelector", codecs.onlyRead],
        ],
        implies: { "machine.install.grubUseUKICmdline": true },
      },
    },
  },
  ...Object.entries<Field[]>({
    KubeClusterConfig: [
      ["clusterName", "cluster.clusterName"],
      ["endpoint", "cluster.controlPlane.endpoint"],
    ],
    DiscoveryIdentityConfig: [
      ["clusterID", "cluster.id"],
      ["clusterSecret", "cluster.secret"],
    ],
    KubeAPIServerCAConfig: [
      ["issuingCA", "cluster.ca", codecs.authority],
      ["acceptedCAs", "cluster.acceptedCAs", codecs.certificates],
    ],
    KubeAggregatorCAConfig: [["issuingCA", "cluster.aggregatorCA", codecs.authority]],
    KubeServiceAccountConfig: [["issuer.privateKey", "cluster.serviceAccount.key", codecs.privateKey]],
    KubeEtcdEncryptionConfig: [["config", "cluster.secretboxEncryptionSecret", codecs.secretboxKey]],
  }).map(([kind, fields]) => ofFields(kind, fields, { isFixed: true })),
  etcdSection,
];

/**
 * Documents that Talos accepts together with their older keys. Orrery reads them as those keys, but never converts a
 * patch to or from them.
 */
export const addedKinds: Record<string, Kind> = {
  SysctlConfig: { fields: [["params", "machine.sysctls"]] },
  SysfsConfig: { fields: [["params", "machine.sysfs"]] },
  KernelModuleConfig: { list: "machine.kernel.modules", fields: [["parameters", "parameters"]] },
  KubeInlineManifestConfig: { list: "cluster.inlineManifests", fields: [["manifest", "contents"]] },
};

export function sectionOf(kind: unknown): Section | undefined {
  return sections.find(({ kinds }) => typeof kind === "string" && Object.hasOwn(kinds, kind));
}

export function kindOf(kind: unknown): Kind | undefined {
  const kinds = sectionOf(kind)?.kinds ?? addedKinds;
  return typeof kind === "string" && Object.hasOwn(kinds, kind) ? kinds[kind] : undefined;
}
