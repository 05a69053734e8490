/**
 * Gives the control plane nodes their planned bootstrap manifests before a Kubernetes upgrade. Talos itself only
 * creates the objects of its manifests, but `talosctl upgrade-k8s` overwrites them with the manifests that a control
 * plane node has at that time.
 * Source: github.com/siderolabs/talos, v1.11.6 to 1.14: pkg/cluster/kubernetes/talos_managed.go (`getManifests`), and
 * internal/app/machined/pkg/controllers/k8s: control_plane.go, extra_manifest.go, manifest_apply.go.
 */

import { isDeepStrictEqual } from "node:util";
import { cli } from "../../config/command-name.ts";
import { documentsOf, parseDocuments } from "../../talos/config/configuration-diff.ts";
import { put, take } from "../../talos/config/forms/paths.ts";
import { legacyMaskFlag } from "../../talos/config/node-masks.ts";
import { listAt, type Plain, settingAt } from "../../talos/config/patches/stack-patches.ts";
import { tryUntil } from "../../util/wait.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { reporting } from "../clients/progress.ts";
import { parseResources } from "../clients/talos-resources.ts";
import type { Talosctl } from "../clients/talosctl.ts";
import { configurationText } from "../configuration/configuration-text.ts";
import { isPublic, type Place } from "../configuration/public-values.ts";
import { applyThroughGate, type PendingConfiguration } from "./apply-through-gate.ts";

const urlLists = ["cluster.network.cni.urls", "cluster.externalCloudProvider.manifests", "cluster.extraManifests"];
const namedKinds = ["KubeExternalManifestConfig", "KubeInlineManifestConfig"];

/** Settings that manifests come from, including Talos' own for Flannel, CoreDNS and kube-proxy. */
const olderKeys = "network.cni externalCloudProvider extraManifests extraManifestHeaders inlineManifests coreDNS proxy"
  .split(" ")
  .map((key) => `cluster.${key}`);
const kinds = [...namedKinds, "KubeFlannelCNIConfig", "KubeCoreDNSConfig", "KubeProxyConfig"];

/** Returns the manifests that a configuration adds to Talos' own: their names or URLs, which can be secret. */
function manifestsIn(configuration: string): (Place & { name: string })[] {
  return documentsOf(configuration).flatMap((document) => {
    const at = (path: string, name: unknown) => ({ document, keys: path.split("."), name: String(name) });
    if (namedKinds.includes(String(document.kind))) return [at("name", document.name)];
    return [
      ...urlLists.flatMap((path) => listAt<string>(document, path).map((url) => at(path, url))),
      ...listAt(document, "cluster.inlineManifests").map(({ name }) => at("cluster.inlineManifests.name", name)),
    ];
  });
}

/**
 * Names the manifests of a configuration, and hides names that can be secret.
 * @param record returns the digests of the values that are known not to be secret: see `public-values.ts`
 */
export function printableManifests(configuration: string, record: () => string): string[] {
  const manifests = manifestsIn(configuration);
  const known = manifests.length > 0 ? record() : "";
  return manifests.map((each) =>
    isPublic(known, each, each.name) ? each.name : `[hidden] in ${each.document.kind ?? each.keys.join(".")}`,
  );
}

/** Returns the running configuration with the manifests of the next one; undefined if it already has them. */
export function withPlannedManifests(running: string, next: string): string | undefined {
  const [before, after] = [parseDocuments(running), parseDocuments(next)];
  const isNetwork = ({ kind }: Plain) => kind === "KubeNetworkConfig";
  // If the network settings move between `cluster.network` and a KubeNetworkConfig, they must move as a whole. Talos
  // rejects both together, and a `cluster.network` without `cni` means Flannel.
  const changesForm = before.some(isNetwork) !== after.some(isNetwork);
  const isManifest = (each: Plain) => kinds.includes(String(each.kind)) || (changesForm && isNetwork(each));
  const [oldProxy, newProxy] = [before, after].map((each) => componentOf(each, "KubeProxyConfig", "proxy"));
  // Keep kube-proxy's version, because `upgrade-k8s` changes it after that of the API servers.
  if (oldProxy?.image && newProxy?.image) newProxy.image = oldProxy.image;
  const settingsOf = (documents: Plain[]) => [
    olderKeys.map((key) => settingAt(mainOf(documents), key)),
    new Set(documents.filter(isManifest)),
  ];
  if (isDeepStrictEqual(settingsOf(before), settingsOf(after))) return undefined;
  for (const key of olderKeys) copy(key, mainOf(after), mainOf(before));
  if (changesForm) copyOlderNetwork(after, before);
  return configurationText([...before.filter((each) => !isManifest(each)), ...after.filter(isManifest)]);
}

/**
 * Copies `cluster.network`, and the controller manager's flags for the size of each node's pod range, which belong to
 * it.
 */
function copyOlderNetwork(from: Plain[], to: Plain[]): void {
  copy("cluster.network", mainOf(from), mainOf(to));
  const managerOf = (each: Plain[]) => componentOf(each, "KubeControllerManagerConfig", "controllerManager") ?? {};
  for (const family of ["ipv4", "ipv6"]) copy(`extraArgs.${legacyMaskFlag}-${family}`, managerOf(from), managerOf(to));
}

function copy(path: string, from: Plain, to: Plain): void {
  take(to, path);
  const value = settingAt(from, path);
  if (value !== undefined) put(to, path, value);
}

function mainOf(documents: Plain[]): Plain {
  return documents.find(({ kind }) => kind === undefined) ?? {};
}

/** Returns the settings of a component from its own document, or else from its older key in `cluster`. */
function componentOf(documents: Plain[], kind: string, olderKey: string): Plain | undefined {
  const older = settingAt(mainOf(documents), ["cluster", olderKey]) as Plain | undefined;
  return documents.find((each) => each.kind === kind) ?? older;
}

/**
 * Applies only the planned manifest settings to each control plane node, and waits until Talos has loaded them.
 * @throws Error if a node keeps a manifest that is no longer planned
 */
export async function supplyManifests(
  controlPlanes: GateNode[],
  options: OperationOptions,
  tools: Tools,
): Promise<void> {
  const { machineConfiguration, healthTimeoutSeconds, progress } = options;
  const pending: PendingConfiguration[] = [];
  for (const node of controlPlanes) {
    const running = await tools.talosctl.machineConfiguration(node);
    const configuration = withPlannedManifests(running, await machineConfiguration(node.name));
    if (configuration) pending.push({ node, configuration, reason: "updating its manifests before Kubernetes" });
  }
  await applyThroughGate(pending, options, tools);
  for (const node of controlPlanes) {
    const poll = async () => formerManifestReasons(node, await machineConfiguration(node.name), tools.talosctl);
    const reasons = await tryUntil(reporting("waiting for manifests", progress, poll), healthTimeoutSeconds);
    if (reasons.length > 0) throw new Error(reasons.join("; "));
  }
}

/**
 * Returns a reason to wait while a node still has a removed manifest. Talos only drops it when it has downloaded and
 * parsed all current manifests.
 */
async function formerManifestReasons(node: GateNode, next: string, talosctl: Talosctl): Promise<string[]> {
  const { stdout } = await talosctl.call(node, ["get", "manifests", "-o", "json"]);
  const planned = manifestsIn(next).map(({ name }) => name);
  // An ID is the manifest's name after a numeric priority.
  const hasFormer = parseResources<"manifests">(stdout).some(
    ({ metadata: { owner, id } }) =>
      owner === "k8s.ExtraManifestController" && !planned.includes(id.replace(/^\d+-/, "")),
  );
  if (!hasFormer) return [];
  return [
    `${node.name} keeps a removed manifest until it has loaded all others; ` +
      `correct or remove the one that \`${cli("talosctl")} -n ${node.address} logs controller-runtime\` reports`,
  ];
}
