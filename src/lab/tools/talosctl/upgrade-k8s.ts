import { basename } from "node:path";
import { compareVersions, kubernetesRange, minorNumber, minorOf } from "../../../config/compatibility.ts";
import { talosHas } from "../../../config/talos-versions.ts";
import { messageOf } from "../../../model/message.ts";
import { addressesOf, talosVersionOf } from "../../talos/machines.ts";
import type { TalosLab } from "../../talos/open.ts";
import type { Machine } from "../../talos/state.ts";
import type { World } from "../../world/world.ts";
import { lastOf, type Parsed } from "../flags.ts";
import { notSimulated, ToolFailure } from "../tool.ts";
import type { Session } from "./client.ts";
import { loadedManifests } from "./manifests.ts";
import { heldVip } from "./services.ts";

/** Virtual time to restart a component with another version, and to pull the images on all nodes. */
const componentMs = 15_000;
const pullMs = 30_000;

/** Time until Linux gives up a connection whose source address no longer exists. */
const connectionMs = 16 * 60_000;

/** Control-plane components in upgrade order. */
const components = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"];

/** Returns a pattern for the version of a component's image in a machine configuration. */
const versionOf = (component: string) => new RegExp(`(?<=image: \\S+/${component}:v)[^\\s@]+`);

/**
 * `talosctl upgrade-k8s`: upgrades one component at a time on all control planes, then the kubelets, and finally the
 * manifests. It changes the images in the nodes' configurations, ends with the first error, and reverts nothing. The
 * next run skips what has the new version. A fault can have the component as its token, and the node as its subject.
 * Source: github.com/siderolabs/talos, v1.11.5: pkg/cluster/kubernetes/; github.com/siderolabs/go-kubernetes:
 * kubernetes/upgrade/.
 */
export async function upgradeKubernetes(
  world: World,
  talos: TalosLab,
  parsed: Parsed,
  { machine: first }: Session,
): Promise<string> {
  const { api } = talos;
  const to = lastOf(parsed, "to")?.replace(/^v/, "");
  const clusterId = first.active?.clusterId ?? "";
  if (to === undefined) throw notSimulated("talosctl upgrade-k8s", "without --to");
  const nodes = talos.kubernetes()?.list(clusterId, "nodes");
  if (!nodes || !talos.clusters.hasApi(clusterId)) {
    throw new ToolFailure("error building kubernetes client: context deadline exceeded");
  }
  // talosctl takes the nodes from Kubernetes, and skips those without an address.
  const listed = nodes.flatMap(({ metadata, status }) => (status?.addresses?.length ? metadata.name : []));
  const members = api.machines
    .all()
    .filter(({ persisted, active = persisted }) => active?.clusterId === clusterId && listed.includes(active.nodeName));
  const controlPlanes = members.filter(({ active }) => active?.role === "controlplane");
  const workers = members.filter(({ active }) => active?.role === "worker");
  // Kubelets do not count.
  const versions = controlPlanes.flatMap((machine) => {
    const text = api.activeConfiguration(machine) ?? "";
    return components.flatMap((component) => versionOf(component).exec(text)?.[0] ?? []);
  });
  const from = versions.sort(compareVersions)[0] ?? "";
  const steps = minorNumber(to) - minorNumber(from);
  if (steps !== 0 && steps !== 1) {
    throw new ToolFailure(`unsupported upgrade path ${minorOf(from)}->${minorOf(to)} (from "${from}" to "${to}")`);
  }
  for (const machine of members) {
    const [address = ""] = addressesOf(machine);
    if (machine.phase !== "running") throw new ToolFailure(`error getting Talos version from node ${address}`);
    const version = talosVersionOf(machine);
    if (!kubernetesRange(version)?.holds(to)) {
      throw new ToolFailure(
        `compatibility check failed: version of Kubernetes ${to} is not compatible with Talos ${version}`,
      );
    }
  }
  await world.clock.sleep(pullMs);
  // The node forwards all requests. With an IPv6 VIP, that is the source address of its connections to the others.
  const source = heldVip(api, first);

  const change = async (machine: Machine, component: string, stage: string) => {
    const [address = ""] = addressesOf(machine);
    const name = machine.active?.nodeName ?? "";
    const step = { provider: "talosctl", operation: "upgrade-k8s", token: component, subject: name };
    try {
      await world.faults.before(step, world.clock);
      if (source?.includes(":") && machine !== first && heldVip(api, first) === undefined) {
        await world.clock.sleep(connectionMs);
        throw new Error(
          `rpc error: code = Unavailable desc = read tcp [${source}]:50412->[${address}]:50000: read: connection timed out`,
        );
      }
      const text = api.activeConfiguration(machine);
      if (text === undefined || machine.phase !== "running") {
        throw new Error("error building Talos API client: context deadline exceeded");
      }
      const changed = text.replace(versionOf(component), to);
      if (changed === text) return;
      api.patch(machine, changed);
      await world.clock.sleep(componentMs);
      await world.leave(step);
    } catch (error) {
      throw new ToolFailure(`${stage}: error updating node "${address}": ${messageOf(error)}`);
    }
  };
  for (const component of components) {
    for (const machine of controlPlanes) await change(machine, component, `failed updating service "${component}"`);
  }
  for (const machine of [...controlPlanes, ...workers]) {
    await change(machine, "kubelet", "failed upgrading kubelet");
  }
  const manifests = { provider: "talosctl", operation: "upgrade-k8s", token: "manifests", subject: "" };
  await world.faults.before(manifests, world.clock);
  if (
    members.every((machine) => talosHas(talosVersionOf(machine), "prunesManifests")) &&
    !parsed.switches["manifests-no-prune"]
  ) {
    world.record("kubernetes.pruned", first.active?.clusterName ?? "");
  }
  // It overwrites the objects of all manifests. The rest of a URL can be secret.
  for (const name of loadedManifests(api, first))
    world.record("kubernetes.manifest", basename(name.replace(/\?.*/, "")));
  world.record("kubernetes.upgrade", first.active?.clusterName ?? "", { from, to });
  return `upgraded Kubernetes from ${from} to ${to}\n`;
}
