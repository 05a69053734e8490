/** Compares the versions in a machine configuration with those that a node runs. */
import { kubernetesRange } from "../../config/compatibility.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";

interface ConfiguredVersions {
  /** Installer reference, which can have a digest. */
  installer: string;
  /** ID of the installer's Image Factory schematic (its list of customizations); undefined for other images. */
  schematic?: string;
  /** Kubernetes version, such as `1.32.10`. On control planes, that of the API server. */
  kubernetes: string;
  kubelet: string;
}

export interface RunningVersions extends ConfiguredVersions {
  /** Talos version, such as `v1.12.0`. */
  talos: string;
}

interface MainDocument {
  machine?: { install?: { image?: string }; kubelet?: { image?: string } };
  cluster?: { apiServer?: { image?: string } };
}

/** ID of the schematic without any customization. */
export const emptySchematic = "376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba";

/** Returns the schematic ID in an installer's reference; undefined if no Image Factory has built it. */
export function schematicIn(installer: string): string | undefined {
  return installer.match(/-installer(?:-secureboot)?\/([0-9a-f]{64}):/)?.[1];
}

export function versionsIn(configuration: string): ConfiguredVersions {
  const { machine, cluster }: MainDocument = mainDocumentOf(configuration);
  const installer = machine?.install?.image ?? "";
  const schematic = schematicIn(installer);
  const kubelet = versionOf(machine?.kubelet?.image);
  return {
    installer,
    ...(schematic ? { schematic } : {}),
    kubernetes: versionOf(cluster?.apiServer?.image) || kubelet,
    kubelet,
  };
}

/**
 * Sets the Kubernetes images in a configuration to the version that the cluster runs, for a node that joins before an
 * upgrade. Changes nothing if the Talos version `talos` doesn't support that version.
 * Source: kubernetes.io/releases/version-skew-policy: a kubelet must not be newer than the API server.
 * @param kubernetes version of the cluster's kubelets, which are upgraded after all API servers
 */
export function withRunningKubernetes(configuration: string, talos: string, kubernetes: string): string {
  if (!kubernetesRange(talos)?.holds(kubernetes)) return configuration;
  return configuration.replace(
    /(\/(?:kubelet|kube-(?:apiserver|controller-manager|scheduler|proxy)):v)[\w.+-]+/g,
    `$1${kubernetes}`,
  );
}

export function sameVersions(a: ConfiguredVersions, b: ConfiguredVersions): boolean {
  return isSameInstaller(a.installer, b.installer) && a.kubernetes === b.kubernetes && a.kubelet === b.kubelet;
}

/**
 * Returns whether a node runs the requested Talos version and schematic. If the requested installer has no schematic,
 * it is compared with the installer in the node's configuration. If the configured installer names another Talos
 * version than the node runs, the result is true: an interrupted upgrade has installed the new system, but has not
 * updated the configuration. An interrupted upgrade that only changed the extensions can't be detected that way, and is
 * repeated.
 */
export function runsSystem(running: RunningVersions, talos: string, wanted: ConfiguredVersions): boolean {
  if (running.talos !== talos) return false;
  // Treat Talos' own images, which have no schematic, as equal to the empty schematic that `talosctl gen config` uses.
  const isPlain =
    !running.schematic && wanted.schematic === emptySchematic && tagOf(running.installer) === tagOf(wanted.installer);
  if (wanted.schematic) return running.schematic === wanted.schematic || isPlain;
  const [, named] = /:v?(1\.\d+\.\d+(?:-(?:alpha|beta|rc)\.\d+)?)[^:/]*$/.exec(tagOf(running.installer)) ?? [];
  const isOutdated = named !== undefined && `v${named}` !== talos && wanted.installer.includes(talos.slice(1));
  return isOutdated || isSameInstaller(running.installer, wanted.installer);
}

/** Like {@link runsSystem}, without a machine configuration. */
export function runsInstaller(running: RunningVersions, talos: string, installer: string): boolean {
  return runsSystem(running, talos, { ...running, installer, schematic: schematicIn(installer) });
}

/**
 * Returns whether two installer references mean the same image. Different digests only matter if both references have
 * one, and if the name has no schematic ID or hash, which already identifies the content.
 */
export function isSameInstaller(a: string, b: string): boolean {
  if (tagOf(a) !== tagOf(b)) return false;
  return a === b || [a, b].includes(tagOf(a)) || /\/[0-9a-f]{64}:|\/installer:v[^/]+-[0-9a-f]{12}\b/.test(tagOf(a));
}

function tagOf(reference: string): string {
  return reference.replace(/@sha256:[0-9a-f]+$/, "");
}

/** Returns the version of an image: `1.32.10` for `registry.k8s.io/kube-apiserver:v1.32.10`. */
function versionOf(image = ""): string {
  return image.match(/:v?(\d+\.\d+\.\d+[^:@/]*)(@sha256:[0-9a-f]+)?$/)?.[1] ?? "";
}
