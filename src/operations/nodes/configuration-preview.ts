/**
 * Describes in a preview how a changed machine configuration affects a running node. The configuration is secret, so
 * Pulumi itself only shows a changed hash.
 */

import { isDeepStrictEqual } from "node:util";
import { cli } from "../../config/command-name.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { Canaries } from "../../model/canaries.ts";
import type { PlannedChange } from "../../model/effects.ts";
import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import { truncateList } from "../../model/truncate-list.ts";
import { changedPathsOf, mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import type { Talosctl } from "../clients/talosctl.ts";
import { changesBootSettings, rebootsOn } from "../configuration/boot-settings.ts";
import { changedValues, patchedSettings } from "../configuration/changed-values.ts";
import { configurationProblem } from "../configuration/configuration-problem.ts";
import { previewInstallation } from "../configuration/first-configuration.ts";
import type { PublicValues } from "../configuration/public-values.ts";
import { readEtcdHealth } from "../health/health.ts";
import { sameVersions, versionsIn } from "../observed/configured-versions.ts";
import { findMachine, movedProblem, secondMachineProblem, unknownMachineProblem } from "../observed/find-machine.ts";
import { talosOf } from "../upgrade/survey.ts";

export interface ConfigurationPreviewOptions extends Pick<OperationOptions, "cluster" | "machineConfiguration"> {
  /** Nodes that run the Talos version of another Orrery release before the rest of the cluster. @default none */
  canaries?: Canaries;
  /**
   * True if the last successful `up` had another Kubernetes version, even if all nodes run the new one. @default false
   */
  isUpgrade?: boolean;
  /** Reports the upgrade to the versions of the new configurations, once in a preview. */
  describeUpgrade: () => Promise<void>;
  /** Reports what would block the drains of these nodes. */
  describeDrains: (nodes: string[]) => Promise<void>;
  /** Returns why a control plane node can never reboot: etcd has exactly two members. */
  pairProblem: (node: string) => Promise<string | undefined>;
  /** Reports the parts of a change that Talos does not apply itself, such as the taints of a worker. */
  describeEdit: (node: GateNode, running: string, next: string, tools: Tools) => Promise<void>;
  /** Whether this run gives a deployed node an empty machine. @default false */
  isReplacing?: boolean;
  /** Nodes that an earlier run has configured. @default all */
  configured?: GateNode[];
  /** Selects and receives the changed values of a node. @default they are not reported */
  values?: { publicOf: (node: string) => PublicValues; report: (node: string, lines: string[]) => void };
}

const named = 4;

/**
 * Settings that Talos applies without a reboot, but that have no immediate effect. Each reason continues the preview's
 * sentence about the reboot, so "the next one" is the next reboot.
 * Source: github.com/kubernetes/kubernetes: pkg/kubelet/network/dns/dns.go (a pod gets its DNS servers when it starts).
 */
const usedLater = (): [setting: string, reason: string][] => [
  ["cluster.etcd.advertisedSubnets", "only used after the next one"],
  ["debug", "only used after the next one"],
  [
    "machine.network.nameservers",
    `CoreDNS keeps the previous DNS servers until you run \`${cli("kubectl")} -n kube-system rollout restart deployment coredns\``,
  ],
];

export class ConfigurationPreview extends Operation<ConfigurationPreviewOptions> {
  private hasAnswer = false;
  private failures = 0;
  private repairs?: Promise<boolean>;

  /**
   * Returns the effect of an `up` on a node.
   * If no node is available, only asks the first two, because the others would cause more timeouts.
   */
  async describe(name: string): Promise<PlannedChange | undefined> {
    const node = this.options.cluster.nodes.find((candidate) => candidate.name === name);
    if (!node) return undefined;
    if (!this.hasAnswer && this.failures > 1) return unknownChange("other nodes did not answer");
    // If this fails, the node is treated as installed, and the comparison reports whether it answers.
    const installation = await observe(() => this.describeInstallation(node));
    if (installation.isKnown && installation.value) return installation.value;
    try {
      const changes = await this.compare(node);
      this.hasAnswer = true;
      return changes;
    } catch (error) {
      this.failures += 1;
      return unknownChange(messageOf(error));
    }
  }

  /** Like {@link describe}, but only looks for a refusal, and reports nothing. @throws Error if the node is silent */
  async check(name: string): Promise<PlannedChange | undefined> {
    const { cluster, machineConfiguration } = this.options;
    const node = cluster.nodes.find((candidate) => candidate.name === name);
    const installation = node && (await this.describeInstallation(node));
    if (!node || installation) return installation;
    const { talosctl } = await this.live.connect();
    const running = await talosctl.machineConfiguration(node, { timeoutSeconds: 10 });
    const problem = await this.problemOf(node, running, await machineConfiguration(name), talosctl);
    return problem ? this.refusal("its configuration", problem) : undefined;
  }

  private async problemOf(
    node: GateNode,
    running: string,
    next: string,
    talosctl: Talosctl,
  ): Promise<string | undefined> {
    const problem = await configurationProblem(node, running, next, this.options.cluster, talosctl);
    // With an upgrade, skip the check for two etcd members, because the upgrade can remove a control plane node first.
    if (problem || !sameVersions(versionsIn(running), versionsIn(next))) return problem;
    if (!changesBootSettings(running, next, talosOf(node, this.options))) return undefined;
    return this.options.pairProblem(node.name);
  }

  private async refusal(what: string, detail: string): Promise<PlannedChange> {
    this.repairs ??= this.isRepair();
    return { what, impact: "refusal", detail, ...((await this.repairs) && { refusal: { isProvisional: true } }) };
  }

  /**
   * Returns whether a refusal must not stop `up` from starting, because the run might repair the cluster. That's the
   * case if the cluster is new, etcd is down, or a node is being reinstalled. Some refused changes can only be made by
   * reinstalling one node at a time, while the remaining nodes still refuse them.
   */
  private async isRepair(): Promise<boolean> {
    const { cluster, isReplacing, configured = cluster.nodes } = this.options;
    if (cluster.isNew || isReplacing) return true;
    const tools = await this.live.connect();
    const machines = await Promise.all(configured.map((node) => findMachine(node, tools)));
    if (machines.some((machine) => machine?.status.stage === "maintenance")) return true;
    return !(await readEtcdHealth(cluster.nodes, tools.talosctl)).some(({ healthy }) => healthy);
  }

  /** Describes the installation of a bare-metal machine, or why it is refused. Undefined if it is already installed. */
  private async describeInstallation(node: GateNode): Promise<PlannedChange | undefined> {
    if (!node.maintenanceAddress) return undefined;
    const tools = await this.live.connect();
    const found = await findMachine(node, tools);
    const isInstalled = found !== undefined && !["maintenance", "installing"].includes(found.status.stage);
    const problem =
      this.options.cluster.isNew && !isInstalled
        ? await movedProblem(node, tools)
        : ((await secondMachineProblem(node, tools)) ?? (await unknownMachineProblem(node, tools)));
    if (problem) return this.refusal("its configuration", problem);
    return found?.status.stage === "maintenance"
      ? previewInstallation({ ...node, maintenanceAddress: found.at.address }, this.options.cluster)
      : undefined;
  }

  private async compare(node: GateNode): Promise<PlannedChange> {
    const tools = await this.live.connect();
    const { talosctl } = tools;
    const next = await this.options.machineConfiguration(node.name);
    // Use a short timeout, because previews often run without access to the nodes.
    const running = await talosctl.machineConfiguration(node, { timeoutSeconds: 10 });
    if (this.options.isUpgrade) await this.options.describeUpgrade();
    const paths = changedPathsOf(running, next);
    // With DHCP, the address is not in the configuration, so name that change separately.
    if (paths.length === 0 && node.nextAddress) paths.push("its address");
    await this.options.describeEdit(node, running, next, tools);
    if (paths.length === 0) return { what: "only its format", impact: "none" };
    const what = listed(paths);
    const { values } = this.options;
    const known = values?.publicOf(node.name) ?? { before: "", after: "" };
    values?.report(node.name, changedValues(running, next, known));
    const problem = await this.problemOf(node, running, next, talosctl);
    if (problem) return this.refusal(what, problem);
    if (!sameVersions(versionsIn(running), versionsIn(next))) {
      await this.options.describeUpgrade();
      // Predict the reboot without a dry run, because the node's current Talos may not support the new configuration.
      const reboot = node.nextAddress !== undefined || rebootsOn(talosOf(node, this.options), running, next);
      if (reboot) await this.options.describeDrains([node.name]);
      const settings = patchedSettings(running, next);
      const patched = {
        what: listed(settings.map(({ name }) => name)),
        values: changedValues(running, next, known, settings),
      };
      return { what, impact: reboot ? "reboot-after-upgrade" : "after-upgrade", patched };
    }
    const dryRun = await talosctl.dryRun(node, next);
    const reboot =
      dryRun.reboot ||
      node.nextAddress !== undefined ||
      changesBootSettings(running, next, talosOf(node, this.options));
    if (reboot) await this.options.describeDrains([node.name]);
    const valueIn = (text: string, setting: string) => valueAt(mainDocumentOf(text), setting.split("."));
    const isChanged = (setting: string) => !isDeepStrictEqual(valueIn(running, setting), valueIn(next, setting));
    const later = usedLater().flatMap(([setting, reason]) =>
      !reboot && isChanged(setting) ? [`, but ${reason}`] : [],
    );
    return { what, impact: reboot ? "reboot" : "no-reboot", detail: [...new Set(later)].join("") };
  }
}

export function unknownChange(cause: string): PlannedChange {
  return { what: "its configuration", impact: "unknown", detail: cause };
}

function listed(paths: string[]): string {
  return truncateList(paths, named, { keep: named - 1 }).join(", ");
}
