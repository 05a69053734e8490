/**
 * Compares the configurations of new and reinstalled control plane nodes with those of the running ones. Every control
 * plane node applies the manifests from its own configuration to the whole cluster, and the usual check before a node
 * changes cannot notice that, because a joining node has no previous configuration.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/k8s/manifest_apply.go.
 */

import { stringify } from "yaml";
import { installerOf } from "../../../../components/talos-image/image-plan.ts";
import { machineRequirements } from "../../../addons/plan/addon-plan.ts";
import type { Problem } from "../../../config/index.ts";
import { hasOtherCni } from "../../../config/network-plugin.ts";
import type { Deployed } from "../../../model/facts.ts";
import type { Finding } from "../../../model/findings.ts";
import { askDeployed } from "../../../operations/nodes/query-nodes.ts";
import { mainDocumentOf } from "../../../talos/config/configuration-diff.ts";
import { withOlderKeys } from "../../../talos/config/forms/fold.ts";
import { put } from "../../../talos/config/forms/paths.ts";
import { isWritten, type Plain, settingAt, stackPatches } from "../../../talos/config/patches/stack-patches.ts";
import { printedConfiguration } from "../../../talos/config/printed-configuration.ts";
import { settingsRefusal } from "../../plan/guards/settings/settings-verdict.ts";
import type { ClusterPlan } from "../../plan/plan.ts";

interface Component {
  name: string;
  path: string;
  byDefault: unknown;
  /** A value that is allowed even if the running nodes have another one. @default none */
  harmless?: unknown;
}

const components: Component[] = [
  { name: "the network plugin", path: "cluster.network.cni.name", byDefault: "flannel" },
  { name: "kube-proxy", path: "cluster.proxy.disabled", byDefault: false },
  // Disabling Talos' CoreDNS is allowed, because the add-on coredns does that.
  { name: "CoreDNS", path: "cluster.coreDNS.disabled", byDefault: false, harmless: true },
];

/**
 * Checks that a joining control plane node would not deploy another network plugin or kube-proxy. Clusters with
 * Orrery's Cilium need no check, because none of their nodes keeps an imported configuration, and patches can't change
 * these components there.
 * @param replaced node that this run installs again, although it can still answer
 * @returns a refusal if a control plane would deploy other components than the cluster has
 */
export async function checkJoiningControlPlanes(
  stack: string,
  plan: ClusterPlan,
  deployed: Deployed,
  replaced?: string,
): Promise<Finding[]> {
  const { config, facts } = plan;
  if (!deployed.isBootstrapped || !hasOtherCni(config) || config.allowNetworkPluginChange) return [];
  const roleOf = (name: string) =>
    deployed.nodes.get(name)?.role ?? facts.nodes.find((node) => node.name === name)?.role;
  const names = [...deployed.nodes.keys()].filter((name) => roleOf(name) === "controlplane");
  const running = await askDeployed(facts.release.talos, deployed, names, (talosctl, node) =>
    talosctl.machineConfiguration(node, { timeoutSeconds: 10 }),
  );
  const problems = joiningProblems(plan, running, replaced);
  return settingsRefusal(stack, problems);
}

/**
 * Returns a problem for each joining node that differs.
 * @param running configurations of the control plane nodes that answer. All others count as joining
 */
export function joiningProblems(plan: ClusterPlan, running: ReadonlyMap<string, string>, replaced?: string): Problem[] {
  const { nodes, release } = plan.facts;
  const joining = nodes.filter(
    ({ name, role }) => role === "controlplane" && (name === replaced || !running.has(name)),
  );
  if (running.size === 0 || joining.length === 0) return [];
  const others = [...running.values()].map(mainDocumentOf);
  const context = { ...plan, requirements: machineRequirements(plan.addons) };
  return joining.flatMap((node) => {
    const own = mainDocumentOf(printedConfiguration(context, node, installerOf(release, node)));
    const different = components.filter(
      (each) => ![each.harmless, ...others.map((other) => valueIn(other, each))].includes(valueIn(own, each)),
    );
    if (different.length === 0) return [];
    const patch: Plain = {};
    for (const each of different) put(patch, each.path, valueIn(others[0], each));
    const text = stringify(patch, { collectionStyle: "flow", lineWidth: 0 }).trim();
    return {
      path: "machine.controlPlanePatches",
      message: `${node.name} would join with other settings for ${different.map(({ name }) => name).join(" and ")} than the running control plane nodes, and apply them to the whole cluster`,
      hint: `add ${text} as the last patch, and remove other values from the node's own patches; for an intended change, set allowNetworkPluginChange: true`,
    };
  });
}

/**
 * Warns about settings that only a patch in `kept`, the settings of imported nodes, sets. It warns early, because after
 * the loss of all control plane nodes there is no running configuration to compare with.
 */
export function onlyKeptWarnings({ config, facts }: ClusterPlan): string[] {
  const warnings = facts.nodes
    .filter(({ role, isKept }) => isKept && role === "controlplane")
    .flatMap((node) => {
      const patches = withOlderKeys(stackPatches(config, node));
      return components.flatMap((each) => {
        const last = patches.findLast(({ content }) => settingAt(content, each.path) !== undefined);
        if (!last || isWritten(last) || valueIn(last.content, each) === each.byDefault) return [];
        return `only a patch in \`kept\` sets ${each.path}, so new and reinstalled control plane nodes would not get it; move the settings that Orrery does not manage from there to machine.controlPlanePatches`;
      });
    });
  return [...new Set(warnings)];
}

function valueIn(main: unknown, { path, byDefault }: Component): unknown {
  return settingAt(main, path) ?? byDefault;
}
