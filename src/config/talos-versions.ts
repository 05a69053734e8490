/**
 * The differences between the versions of Talos. Other code asks for a fact by its name, and never compares a Talos version
 * with a number. The sources are in github.com/siderolabs/talos.
 */

interface Minor {
  /** Minor versions of Kubernetes that it supports. Source: pkg/machinery/compatibility. */
  kubernetes: { lowest: number; highest: number };
  /** For upgrades through several minor versions. */
  latestPatch: string;
  /** Its community support ends on the day on which the next minor version is released. */
  supportEnds?: string;
}

/** The supported minor versions, oldest first. */
export const talosMinors: Readonly<Record<string, Minor>> = {
  "1.11": { kubernetes: { lowest: 29, highest: 34 }, latestPatch: "v1.11.6", supportEnds: "2025-12-22" },
  "1.12": { kubernetes: { lowest: 30, highest: 35 }, latestPatch: "v1.12.12", supportEnds: "2026-04-27" },
  "1.13": { kubernetes: { lowest: 31, highest: 36 }, latestPatch: "v1.13.14", supportEnds: "2026-09-03" },
  "1.14": { kubernetes: { lowest: 32, highest: 37 }, latestPatch: "v1.14.9", supportEnds: "2026-12-23" },
  "1.15": { kubernetes: { lowest: 33, highest: 38 }, latestPatch: "v1.15.0" },
};

/**
 * The Talos that `init` proposes, with its newest patch. It is the newest minor version on which the life cycle tests
 * have passed with real nodes, see docs/reference/tested.md.
 */
export const provenTalos = "v1.15.0";

/**
 * The first version with each behavior. Unless an entry names another source, it comes from that version's
 * hack/release.toml.
 */
const firstVersions = {
  /** The host name has its own document, and Talos rejects a name in both places. */
  hostnameDocument: "1.12",
  /** The Talos API answers while Talos is being installed. */
  answersWhileInstalling: "1.13",
  /** `talosctl version` works in maintenance mode. Source: `rules` in internal/app/machined/pkg/system/services/machined.go. */
  versionInMaintenance: "1.13",
  /** An upgrade can write the new system without a reboot. Source: internal/app/lifecycle. */
  writesWhileRunning: "1.13",
  /** `upgrade-k8s` deletes the objects that have left the manifests. */
  prunesManifests: "1.13",
  /** Each component has its own document. The older keys still work. */
  componentDocuments: "1.14",
  /** Talos never reboots to apply a configuration. Source: `ApplyConfiguration` in v1alpha1_server.go. */
  appliesWithoutReboot: "1.14",
  /** containerd restarts with new credentials for a registry. Source: controllers/cri/service.go. */
  restartsContainerd: "1.14",
  /**
   * The controller manager gets a mask flag for each address family, and exits if it also has the legacy flag.
   * Source: controllers/k8s/control_plane_final.go.
   */
  familyMaskFlags: "1.14",
  /** The extension multipath-tools waits for a file in `/etc`. */
  multipathFile: "1.14",
  /** The installer prints its error once, without the usage. Source: cmd/installer/cmd/installer/root.go. */
  briefInstallerErrors: "1.14",
  /** The container runtime, and with it etcd and the kubelet, waits for each volume that has a TPM key. */
  waitsForTpmVolumes: "1.14.9",
  /**
   * A resource reports the membership in etcd. The service only exists once the node has a cluster, and the boot does not
   * wait for it. Source: controllers/etcd/membership.go.
   */
  etcdMembership: "1.15",
  /** etcd restarts as soon as its flags change, whatever the other members do. */
  restartsEtcd: "1.15",
  /** New certificate authorities have ECDSA keys on the curve P-384. */
  p384Authorities: "1.15",
  /** The kubelet deletes images between 65% and 75% of the disk, unless its configuration has one of these thresholds. */
  lowerImageThresholds: "1.15",
  /** containerd's configuration has version 4, in which the settings of its servers belong to plug-ins. */
  containerdConfigV4: "1.15",
  /** IPVS is no longer built into the kernel, and its modules are only loaded if the configuration has them. */
  ipvsModules: "1.15",
  /**
   * The extension nvidia-container-toolkit only has the driver's libraries, and containerd has no runtime `nvidia`.
   * Source: github.com/siderolabs/extensions, v1.15.0: nvidia-gpu/nvidia-container-toolkit.
   */
  lacksNvidiaRuntime: "1.15",
} as const;

type TalosFact = keyof typeof firstVersions;

/** Returns whether a version, such as `v1.14.1` or the format `v1.14`, has a behavior in `firstVersions`. */
export function talosHas(version: string, fact: TalosFact): boolean {
  return version.replace(/^v/, "").localeCompare(firstVersions[fact], "en", { numeric: true }) >= 0;
}
