/**
 * When a changed setting takes effect on a running node. `docs/reference/configuration.md` shows these tables, and a test compares
 * them with the decisions of `src/operations/configuration` and `src/proxmox`, which name their sources.
 */

/** The times at which a change can take effect, in the order in which the docs list them. */
export const timings = {
  immediately: "during `up`, while the node runs",
  reboot: "`up` drains and reboots the node",
  restart:
    "`up` drains the node and restarts its VM. For an imported VM, or one without a guest agent, it lists the restart",
  upgrade: "`up` upgrades the node, with a drain and a reboot",
  "next-reboot": "at the next reboot, which `up` lists, but does not start",
  creation: "only when Talos is installed or creates the volume. `up` lists the difference",
  membership: "`up` adds or removes nodes",
  installation: "only used to install a machine, and leaves nothing on it",
  refused: "never: `up` refuses the change, and names the alternative",
  unobserved: "later, and Orrery cannot see whether it has",
} as const;

export type Timing = keyof typeof timings;

/** A setting, with the condition for this timing if the setting has several timings. */
export type TimedSetting = string | [setting: string, when: string];

type Table = Partial<Record<Timing, TimedSetting[]>>;

const words = (text: string): string[] => text.split(" ");

/** The keys of `nodes`, pools, `overrides` and `metal`, and those of `machine`. */
export const settingTimings: Table = {
  immediately: [
    ...words("labels annotations taints sysctls ownLinks networkDevices backup onBoot startup tags ha host hosts"),
    ...words("offline imported allowEvenCount interface bond vlanId dhcp"),
    ["watchdog", "bare metal"],
    ["userVolumes", "a new volume"],
    ["dataDisksGiB", "a new or removed disk"],
    ...words("ntpServers bootTimeoutSeconds scheduleOnControlPlanes exposeControlPlaneMetrics certificateNames")
      .concat(words("registryMirrors oidc auditPolicy"))
      .map((key) => `machine.${key}`),
    ["machine.registryCredentials", "from Talos 1.14 on"],
    ["machine.dnsServers", "`up` lists the restart of CoreDNS"],
    ["machine.searchDomains", "pods get them when they start"],
  ],
  reboot: [
    ["userVolumes[].minSizeGiB", "higher"],
    ["userVolumes[].maxSizeGiB", "higher"],
    ["addresses", "bare metal"],
    ["suffix", "bare metal"],
    ["sysctls", "the number of huge pages"],
    "machine.etcdMetrics",
    ["machine.registryCredentials", "up to Talos 1.13"],
  ],
  restart: words("cores memoryMiB cpuType sockets numa ballooning iothread watchdog pciDevices usbDevices gpu"),
  upgrade: words(
    "extensions excludedExtensions releaseExtensions kernelArguments releaseKernelArguments installer overlay",
  ),
  "next-reboot": [
    ["diskGiB", "larger"],
    ["dataDisksGiB", "larger"],
  ],
  creation: ["installDisk", "userVolumes[].diskMatch", ["userVolumes[].maxSizeGiB", "lower"]],
  membership: words("count suffixes"),
  installation: words("maintenanceAddress netboot"),
  refused: [
    ...words("role firstSuffix vmId secureBoot machine.diskEncryption userVolumes[].name userVolumes[].filesystem"),
    ["name", "except a control plane on bare metal"],
    ["macAddress", "VMs"],
    ["addresses", "VMs"],
    ["storage", "until you have moved the disks"],
    ["diskGiB", "smaller"],
    ["dataDisksGiB", "smaller"],
  ],
};

/** Keys that hold patches. */
export const patchKeys: readonly string[] = words(
  "patches machine.patches machine.controlPlanePatches machine.workerPatches",
);

/** Common patches, by their older keys or the kinds of their documents. */
export const patchTimings: Table = {
  immediately: [
    ...words("sysctls sysfs kubelet network time registries.mirrors logging pods nodeLabels nodeAnnotations").map(
      (key) => `machine.${key}`,
    ),
    ...words("cluster.apiServer cluster.controllerManager cluster.scheduler NetworkRuleConfig ExtensionServiceConfig"),
    ["machine.kernel.modules", "a new module"],
    ["machine.udev", "from Talos 1.14 on"],
    ["EthernetConfig", "a new setting, or another value"],
    ["cluster.inlineManifests", "new objects"],
  ],
  reboot: [
    ...words(
      "cluster.etcd.extraArgs cluster.etcd.image cluster.etcd.listenSubnets machine.env machine.files machine.disks",
    ),
    ...words(
      "machine.features.hostDNS.forwardKubeDNSToHost EnvironmentConfig TrustedRootsConfig SecurityProfileConfig",
    ),
    ...words("machine.sysctls machine.sysfs").map((key): TimedSetting => [key, "the number of huge pages"]),
    ["machine.network", "the removal of a link's `mtu` or `hardwareAddr`"],
    ["EthernetConfig", "the removal of a setting"],
    ["machine.kernel.modules", "parameters, and a removal"],
    ["machine.udev", "up to Talos 1.13, and the removal of a rule that sets an attribute"],
    ["VolumeConfig", "higher sizes, `mount`, and encryption keys"],
  ],
  creation: [["VolumeConfig", "`diskSelector`, and lower or relative sizes"]],
  refused: [
    ["UserVolumeConfig", "a removal, `volumeType`, the type of its file system, and another whole disk"],
    ["VolumeConfig", "a partition for a folder of `EPHEMERAL`"],
    "cluster.network.dnsDomain",
  ],
  unobserved: [
    ["debug", "at the next reboot"],
    ["EtcFileConfig", "when the program that reads the file starts"],
    ["UserVolumeConfig", "a larger disk with `volumeType: disk`, at the next reboot"],
    ["VolumeConfig", "options of `filesystem`, when the volume is created"],
    ...words("cluster.inlineManifests cluster.extraManifests cluster.coreDNS cluster.proxy").map(
      (key): TimedSetting => [key, "existing objects, at the next upgrade of Kubernetes"],
    ),
  ],
};

/** Returns the timings of a setting; empty if the table does not list it. */
export function timingsOf(table: Table, setting: string): Timing[] {
  return (Object.keys(timings) as Timing[]).filter((timing) =>
    table[timing]?.some((each) => [each].flat()[0] === setting),
  );
}
