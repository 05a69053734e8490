/** The types of resources that Orrery searches for in a state. They are part of URNs, so they never change. */
export const types = {
  stack: "pulumi:pulumi:Stack",
  stackReference: "pulumi:pulumi:StackReference",
  proxmoxProvider: "pulumi:providers:proxmoxve",
  talosProvider: "pulumi:providers:talos",
  kubernetesProvider: "pulumi:providers:kubernetes",

  /** Parent of the following five in a user's own program. */
  cluster: "orrery:index:Cluster",
  network: "orrery:index:Network",
  talosImage: "orrery:index:TalosImage",
  talosCluster: "orrery:index:TalosCluster",
  platformAddons: "orrery:index:PlatformAddons",
  downstreamClusters: "orrery:index:DownstreamClusters",
  /** Decides whether a stack may be destroyed. Pulumi deletes it first, and nothing else if that fails. */
  deletionGuard: "orrery:index:DeletionGuard",
  /** One for each release (a set of Talos and Kubernetes versions) of the stack `shared`. */
  release: "orrery:index:Release",
  /** Is updated whenever the outputs of its stack change. */
  outputs: "orrery:index:Outputs",
  /** Has the time of the state's last deployment. */
  serial: "orrery:index:Serial",
  /** Is in a state until a rotation of certificate authorities has finished. */
  rotation: "orrery:index:Rotation",
  /** Has the passwords of earlier backups, once `recover --new-keys` has given the cluster new keys. */
  earlierKeys: "orrery:index:EarlierKeys",
  /** Is in a state until its import is complete. */
  unfinishedImport: "orrery:index:UnfinishedImport",
  importedLabels: "orrery:index:ImportedLabels",

  localCommand: "command:local:Command",
  remoteCommand: "command:remote:Command",

  secrets: "talos:machine/secrets:Secrets",
  configurationApply: "talos:machine/configurationApply:ConfigurationApply",
  kubeconfig: "talos:cluster/kubeconfig:Kubeconfig",
  schematic: "talos:imageFactory/schematic:Schematic",

  haRule: "proxmoxve:index/harule:Harule",
  haResource: "proxmoxve:index/haresource:Haresource",
  vm: "proxmoxve:index/vmLegacy:VmLegacy",
  uploadedFile: "proxmoxve:index/fileLegacy:FileLegacy",
  downloadedFile: "proxmoxve:download/file:File",
  clusterFirewall: "proxmoxve:cluster/firewallLegacy:FirewallLegacy",
  securityGroup: "proxmoxve:cluster/firewall/security/groupLegacy:GroupLegacy",
  ipSet: "proxmoxve:firewall/ipsetLegacy:IpsetLegacy",
  firewallRules: "proxmoxve:firewall/rulesLegacy:RulesLegacy",
  firewallOptions: "proxmoxve:firewall/optionsLegacy:OptionsLegacy",
  pciMapping: "proxmoxve:hardware/mapping/pci:Pci",
  usbMapping: "proxmoxve:hardware/mapping/usb:Usb",
  sdnController: "proxmoxve:sdn/controller/evpn:Evpn",
  sdnZone: "proxmoxve:sdn/zone/evpn:Evpn",
  vnet: "proxmoxve:sdn/vnet:Vnet",
  subnet: "proxmoxve:sdn/subnet:Subnet",
  sdnApplier: "proxmoxve:sdn/applier:Applier",

  helmRelease: "kubernetes:helm.sh/v3:Release",
  namespace: "kubernetes:core/v1:Namespace",
  kubernetesSecret: "kubernetes:core/v1:Secret",
  volumeClaim: "kubernetes:core/v1:PersistentVolumeClaim",
  clusterApiCluster: "kubernetes:cluster.x-k8s.io/v1beta2:Cluster",
} as const;

/** Components whose children the provider creates, so that no transformation of the program sees them. */
export const remoteComponents: ReadonlySet<string> = new Set([
  "kubernetes:helm.sh/v4:Chart",
  "kubernetes:kustomize/v2:Directory",
  "kubernetes:yaml/v2:ConfigFile",
  "kubernetes:yaml/v2:ConfigGroup",
]);

/** Beginnings that several types share. */
const families = {
  /** The stack itself, providers and references to other stacks. */
  pulumi: "pulumi:",
  provider: "pulumi:providers:",
  orrery: "orrery:",
  talos: "talos:",
  talosMachine: "talos:machine/",
  proxmox: "proxmoxve:",
  sdn: "proxmoxve:sdn/",
  kubernetes: "kubernetes:",
};

/** Returns whether a type belongs to one of the families. */
export function isOfFamily(type: string, ...wanted: (keyof typeof families)[]): boolean {
  return wanted.some((family) => type.startsWith(families[family]));
}
