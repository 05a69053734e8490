/**
 * Checks `kept`, which lists imported nodes that keep their own configuration. Their patches can set what Orrery
 * manages on other nodes, but not the cluster's secrets, versions and ranges, or a node's role.
 */

import type { ClusterConfig } from "../../config/index.ts";
import { joinPath, type Problem, pathOf, problemIf } from "../../config/problems.ts";
import { suggestion } from "../../config/suggest.ts";
import { describeSetting } from "../../model/answers.ts";
import { foldedPatch } from "./forms/fold.ts";
import { isDeletion, keptPatches, settingAt } from "./patches/stack-patches.ts";
import { clusterSecrets } from "./reserved-settings.ts";

/** Images with the Kubernetes version of the release. */
export const kubernetesImages = [
  "machine.kubelet.image",
  ...["apiServer", "controllerManager", "scheduler"].map((name) => `cluster.${name}.image`),
];

const fixedSettings: [paths: string[], reason: string][] = [
  [clusterSecrets, "a secret of the cluster, which is created once and must never change"],
  [["machine.type"], "the role of the node"],
  [["machine.install.image"], "the installer, which `installer` sets"],
  [kubernetesImages, "the Kubernetes version of the release"],
  [["cluster.network.podSubnets", "cluster.network.serviceSubnets"], "a range that `network` sets"],
];

/** @param names of the cluster's nodes */
export function keptProblems(config: ClusterConfig, names: readonly string[]): Problem[] {
  if (!config.kept) return [];
  const kept = Object.keys(config.kept.nodes);
  return [
    ...problemIf(kept.length > 0 && (!config.provided.includes("cni") || config.network.mode !== "external"), {
      path: "kept",
      message: "leaves out settings that Orrery's Cilium and networks need",
      hint: `remove it, or set \`provided: [cni]\`, and ${describeSetting("network.mode", "external")}`,
    }),
    ...kept.flatMap((name) =>
      problemIf(!names.includes(name), {
        path: joinPath("kept.nodes", pathOf([name])),
        message: `there is no node called "${name}"`,
        hint: suggestion(name, [...names]) ?? "remove it",
      }),
    ),
    ...kept.flatMap((name) => keptPatches(config, name)).flatMap(({ path, content }) => fixedProblems(path, content)),
  ];
}

/** Returns the settings of a patch that not even a node in `kept` can have. */
export function fixedProblems(place: string, document: Record<string, unknown>): Problem[] {
  const { older: patch } = foldedPatch(document);
  const isChanged = (keys: string[]) =>
    settingAt(patch, keys) !== undefined ||
    keys.some((_, length) => isDeletion(settingAt(patch, keys.slice(0, length))));
  return fixedSettings.flatMap(([paths, reason]) =>
    paths
      .filter((path) => isChanged(path.split(".")))
      .map((path) => ({ path: `${place}.${path}`, message: `is ${reason}`, hint: "remove it from the patch" })),
  );
}
