/**
 * Describes in a preview how a changed machine configuration affects a running node. The configuration is secret, so
 * the engine itself only shows a changed hash.
 */

import { isDeepStrictEqual } from "node:util";
import { cli } from "../../config/command-name.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { Canaries } from "../../facts/canaries.ts";
import { messageOf } from "../../facts/message.ts";
import { Operation, type OperationOptions } from "../clients/cluster-tools.ts";
import type { GateNode } from "../health/health.ts";
import { findMachine, movedProblem, secondMachineProblem, unknownMachineProblem } from "../nodes/find-machine.ts";
import { sameVersions, versionsIn } from "../upgrade/node-versions.ts";
import { talosOf } from "../upgrade/survey.ts";
import { changesBootSettings, rebootsOn } from "./boot-settings.ts";
import { changedValues } from "./changed-values.ts";
import { changedPathsOf, mainDocumentOf } from "./configuration-diff.ts";
import { configurationProblem } from "./configuration-problem.ts";
import type { PublicValues } from "./public-values.ts";

export interface ConfigurationPreviewOptions extends Pick<OperationOptions, "cluster" | "machineConfiguration"> {
  /** Nodes that get the Talos system of another release. @default none */
  canaries?: Canaries;
  /** True if the last successful `up` had another Kubernetes version, even if the nodes have this one. @default false */
  isUpgrade?: boolean;
  /** Reports the upgrade to the versions of the new configurations, once in a preview. */
  describeUpgrade: () => Promise<void>;
  /** Receives a node that `up` drains. @default not reported */
  describeDrains?: (nodes: string[]) => Promise<void>;
  /** Selects and receives the changed values of a node. @default they are not reported */
  values?: { publicOf: (node: string) => PublicValues; report: (node: string, lines: string[]) => void };
}

const named = 4;

/**
 * Settings without an immediate effect, although Talos applies them.
 * Source: github.com/kubernetes/kubernetes: pkg/kubelet/kubelet_node_status.go (`tryRegisterWithAPIServer`) and
 * pkg/kubelet/network/dns/dns.go (a pod gets its name servers when it starts).
 */
const usedLater = (): [setting: string, reason: string, evenAfterReboot?: true][] => [
  ["cluster.etcd.advertisedSubnets", "only used after the next one"],
  ["debug", "only used after the next one"],
  [
    "machine.kubelet.extraConfig.registerWithTaints",
    `the node keeps its taints until you change them with \`${cli("kubectl")} taint\``,
    true,
  ],
  [
    "machine.network.nameservers",
    `CoreDNS keeps the previous name servers until you run \`${cli("kubectl")} -n kube-system rollout restart deployment coredns\``,
  ],
];

export class ConfigurationPreview extends Operation<ConfigurationPreviewOptions> {
  private hasAnswer = false;
  private failures = 0;

  /**
   * Describes the effect of an `up` on a node, without values: `machine.sysctls["vm.max_map_count"], without a reboot`.
   * If no node is available, only asks the first two, because the others would cause more timeouts.
   */
  async describe(name: string): Promise<string | undefined> {
    const node = this.options.cluster.nodes.find((candidate) => candidate.name === name);
    if (!node) return undefined;
    if (!this.hasAnswer && this.failures > 1) return "not known, because other nodes did not answer; it can reboot";
    const installation = await this.describeInstallation(node).catch(() => undefined);
    if (installation) return installation;
    try {
      const changes = await this.compare(node);
      this.hasAnswer = true;
      return changes;
    } catch (error) {
      this.failures += 1;
      return `not known, because ${messageOf(error)}; it can reboot`;
    }
  }

  /** Returns undefined if the configuration is for an installed machine. */
  private async describeInstallation(node: GateNode): Promise<string | undefined> {
    if (!node.maintenanceAddress) return undefined;
    return this.tools.use(async (tools) => {
      const problem = this.options.cluster.isNew
        ? await movedProblem(node, tools)
        : ((await secondMachineProblem(node, tools)) ?? (await unknownMachineProblem(node, tools)));
      if (problem) return `nothing, because ${problem}`;
      const found = await findMachine(node, tools);
      return found?.status.stage === "maintenance" ? `installs Talos on the machine at ${found.at.address}` : undefined;
    });
  }

  private compare(node: GateNode): Promise<string> {
    return this.tools.use(async ({ talosctl, write }) => {
      const next = await this.options.machineConfiguration(node.name);
      // Previews often run without access to the nodes.
      const running = await talosctl.machineConfiguration(node, { timeoutSeconds: 10 });
      if (this.options.isUpgrade) await this.options.describeUpgrade();
      const paths = changedPathsOf(running, next);
      // With DHCP, the address is not in the configuration.
      if (paths.length === 0 && node.nextAddress) paths.push("its address");
      if (paths.length === 0) return "only its format";
      const { values } = this.options;
      values?.report(node.name, changedValues(running, next, values.publicOf(node.name)));
      const problem = await configurationProblem(node, running, next, this.options.cluster, talosctl);
      if (problem) return `${listed(paths)}, which \`up\` rejects: ${problem}`;
      if (!sameVersions(versionsIn(running), versionsIn(next))) {
        await this.options.describeUpgrade();
        // The node's current Talos version may not support the new configuration.
        const reboot = node.nextAddress !== undefined || rebootsOn(talosOf(node, this.options), running, next);
        if (reboot) await this.options.describeDrains?.([node.name]);
        return `${listed(paths)}, ${reboot ? "with a reboot " : ""}after the upgrade`;
      }
      const dryRun = await talosctl.dryRun(node, await write(`${node.name}.yaml`, next));
      const reboot =
        dryRun.reboot ||
        node.nextAddress !== undefined ||
        changesBootSettings(running, next, talosOf(node, this.options));
      if (reboot) await this.options.describeDrains?.([node.name]);
      const valueIn = (text: string, setting: string) => valueAt(mainDocumentOf(text), setting.split("."));
      const isChanged = (setting: string) => !isDeepStrictEqual(valueIn(running, setting), valueIn(next, setting));
      const later = usedLater().flatMap(([setting, reason, evenAfterReboot = false]) =>
        (evenAfterReboot || !reboot) && isChanged(setting) ? [`, but ${reason}`] : [],
      );
      return `${listed(paths)}, ${reboot ? "with" : "without"} a reboot${[...new Set(later)].join("")}`;
    });
  }
}

function listed(paths: string[]): string {
  const more = paths.length > named ? [`${paths.length - named + 1} more`] : [];
  return [...paths.slice(0, more.length > 0 ? named - 1 : named), ...more].join(", ");
}
