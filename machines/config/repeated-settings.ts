/** Finds reserved settings in patches that have the value that their nodes get anyway, as in files from other tools. */
import { isDeepStrictEqual } from "node:util";
import { isObject } from "../../config/is-object.ts";
import { joinPath } from "../../config/problems.ts";
import { otherSubnetsOf } from "../../facts/addressing.ts";
import type { NodePlan } from "../../facts/facts.ts";
import { podsOnControlPlanes } from "../../facts/scheduling.ts";
import { foldedPatch, pathIn } from "./forms/fold.ts";
import { isWritten, type PlacedPatch, type Plain, placedPatches, settingAt, stackPatches } from "./stack-patches.ts";
import { featuresPatch } from "./system.ts";
import type { PatchContext } from "./types.ts";

/** Lists whose entries a patch can repeat in any order, or in part. Talos would append them. */
const sets = /(validSubnets|advertisedSubnets)$/;

/** Returns the paths of such settings, as the problems of `reserved-settings.ts` have them. */
export function repeatedSettings(context: PatchContext): Set<string> {
  const { config, facts } = context;
  const common = clusterValues(context);
  const uses = [
    // These also count without workers.
    ...placedPatches("machine.workerPatches", config.machine.workerPatches).flatMap(({ path, content }) =>
      compare(path, content, common),
    ),
    ...facts.nodes.flatMap((node) => {
      const values = { ...common, ...nodeValues(context, node) };
      return stackPatches(config, node).flatMap(({ path = "", content }) => compare(path, content, values));
    }),
  ];
  const different = new Set(uses.filter(({ isSame }) => !isSame).map(({ path }) => path));
  return new Set(uses.map(({ path }) => path).filter((path) => !different.has(path)));
}

function compare(place: string, content: Plain, values: Plain): { path: string; isSame: boolean }[] {
  if (content.kind === "HostnameConfig") {
    const { apiVersion: _, ...document } = content;
    const own = { kind: content.kind, auto: "off", hostname: values["machine.network.hostname"] };
    return [{ path: `${place}.kind`, isSame: repeats(document, own, "") }];
  }
  const { older } = foldedPatch(content);
  return Object.entries(values).flatMap(([key, own]) => {
    const value = settingAt(older, key);
    return value === undefined ? [] : { path: joinPath(place, pathIn(content, key)), isSame: repeats(value, own, key) };
  });
}

function repeats(value: unknown, own: unknown, path: string): boolean {
  if (isObject(value) && isObject(own))
    return Object.entries(value).every(([key, each]) => repeats(each, own[key], key));
  if (sets.test(path) && Array.isArray(value) && Array.isArray(own)) return value.every((each) => own.includes(each));
  return isDeepStrictEqual(value, own);
}

function clusterValues({ config, facts: { name, nodes, addresses, release } }: PatchContext): Plain {
  const subnets = addresses.nodeSubnets.map(({ cidr }) => cidr);
  const image = (component: string) => `registry.k8s.io/kube-${component}:v${release.kubernetes}`;
  return {
    "machine.features.kubePrism": featuresPatch().machine?.features?.kubePrism,
    "machine.kubelet.nodeIP": { validSubnets: subnets },
    "machine.kubelet.image": `ghcr.io/siderolabs/kubelet:v${release.kubernetes}`,
    "cluster.etcd.advertisedSubnets": subnets.slice(0, 1),
    "cluster.apiServer.image": image("apiserver"),
    "cluster.controllerManager.image": image("controller-manager"),
    "cluster.scheduler.image": image("scheduler"),
    "cluster.clusterName": name,
    "cluster.controlPlane": { endpoint: addresses.endpoint, localAPIServerPort: 6443 },
    "cluster.network.podSubnets": addresses.podSubnets,
    "cluster.network.serviceSubnets": addresses.serviceSubnets,
    "cluster.allowSchedulingOnControlPlanes": podsOnControlPlanes(config.machine.scheduleOnControlPlanes, nodes),
  };
}

function nodeValues({ facts: { addresses } }: PatchContext, node: NodePlan): Plain {
  const subnets = [...addresses.nodeSubnets, ...otherSubnetsOf(addresses, node)].map(({ cidr }) => cidr);
  const { installDisk } = node.metal ?? {};
  return {
    "machine.type": node.role,
    "machine.network.hostname": node.hostName ?? node.name,
    "machine.kubelet.nodeIP": { validSubnets: subnets },
    "machine.install.disk": typeof installDisk === "string" ? installDisk : undefined,
    "machine.install.diskSelector": typeof installDisk === "string" ? undefined : installDisk,
  };
}

/**
 * Removes repeated settings from the patches of the stack file where Talos would double a list, or find the host name in two
 * documents. The plan has refused all other values.
 */
export function withoutRepeats(patches: readonly PlacedPatch[]): readonly PlacedPatch[] {
  const keys = ["machine.kubelet.nodeIP", "cluster.etcd.advertisedSubnets", "machine.network.hostname"];
  // Orrery sets none of them on a node in `kept`.
  if (!patches.some(({ path, content }) => !path && settingAt(content, "machine.kubelet.nodeIP"))) return patches;
  return patches.map((patch) => {
    const found = isWritten(patch) ? keys.filter((key) => settingAt(patch.content, key) !== undefined) : [];
    if (found.length === 0) return patch;
    const content = structuredClone(patch.content);
    for (const path of found.map((key) => key.split("."))) {
      delete (settingAt(content, path.slice(0, -1)) as Plain)[path.at(-1) ?? ""];
    }
    return { ...patch, content };
  });
}
