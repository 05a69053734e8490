/**
 * Upgrades a running cluster. It first reads what the nodes run, so an interrupted upgrade continues where it stopped.
 * New machine configurations are only applied afterwards, because applying one with another Kubernetes version would
 * upgrade that node alone, without any check.
 */

import { settingsPlace } from "../../config/command-name.ts";
import { describeSetting } from "../../model/answers.ts";
import type { PlannedUpgrade } from "../../model/effects.ts";
import type { UpgradeTimes } from "../../model/facts.ts";
import { messageOf } from "../../model/message.ts";
import { observe, optionalDetail } from "../../model/observation.ts";
import { offlineHint } from "../../model/offline.ts";
import { tryUntil } from "../../util/wait.ts";
import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import { during, reporting } from "../clients/progress.ts";
import { findBroken, findWithoutApi } from "../health/broken-nodes.ts";
import { waitForLeaders } from "../health/leader-election.ts";
import { ofNodes, withCauses } from "../health/wait-causes.ts";
import { bootsSecurely } from "../observed/running-image.ts";
import { observeEach, observeRunning } from "../observed/running-system.ts";
import { type SnapshotOptions, saveSnapshot } from "../snapshots/snapshot.ts";
import { supplyManifests } from "./bootstrap-manifests.ts";
import { kubernetesRepairIn, repairKubernetes, repairsIn, requireSameMinor, withRepairsFirst } from "./broken-first.ts";
import { supplyExtensionFile } from "./extension-files.ts";
import { upgradeKubernetes } from "./kubernetes-upgrade.ts";
import { replaceMaskFlags } from "./mask-flag.ts";
import { existingNodes, lossesOf, lowestVersions, type Survey, stepsOf, survey } from "./survey.ts";
import { pullInstallers, TalosUpgrade, type TalosUpgradeOptions } from "./talos-upgrade.ts";
import { planUpgrade, type UpgradePreviewOptions } from "./upgrade-preview.ts";

export interface UpgradeOptions extends UpgradePreviewOptions, OperationOptions {
  /** Removes nodes that are no longer planned. Their Talos version can be too old for the new Kubernetes version. */
  removeNodes: () => Promise<void>;
  /** Names of those nodes. @default none */
  leaving?: readonly string[];
  /** Location of the etcd snapshot before the upgrade. */
  snapshot: SnapshotOptions;
  gate: TalosUpgradeOptions["gate"];
  /** Whether the nodes get their Kubernetes version from their configurations afterwards. @default false */
  skipsKubernetes?: boolean;
  /** Receives warnings about parts of the running Talos images, such as extensions, that the upgrade removes. */
  warn: (message: string) => void;
  /** Receives the durations of this upgrade when it has succeeded. */
  measured: (times: UpgradeTimes) => void;
}

export class Upgrade extends Operation<UpgradeOptions> {
  private started?: Promise<void>;
  private hasChanged = false;

  private async upgrade(tools: Tools): Promise<void> {
    const { healthTimeoutSeconds, machineConfiguration, removeNodes, leaving = [], measured } = this.options;
    const found = await survey(this.options, tools, healthTimeoutSeconds);
    requireAllNodes(found);
    await requireOwnMachines(found, tools);
    const steps = stepsOf(found);
    const broken = await observe(() => findBroken(existingNodes(this.options), tools));
    const withoutApi = broken.isKnown ? [] : await findWithoutApi(this.options, tools);
    const stopped = kubernetesRepairIn(found, withoutApi);
    if (stopped && found.waves.length === 0 && !this.hasChanged) {
      this.hasChanged = true;
      await repairKubernetes(stopped, found, this.options, tools);
      return this.upgrade(tools);
    }
    if (this.options.requireReady) {
      requireKnownWrites(found);
      requireSameMinor(found, withoutApi);
    }
    await refuseUnsignedSystems(found, tools);
    // An interrupted run may have left a node whose boot waits for an extension's file.
    for (const { node } of found.nodes) await supplyExtensionFile(node, await machineConfiguration(node.name), tools);
    if (found.waves.length === 0 && this.hasKubernetes(found)) return this.requireReadyCanaries(found, tools);

    for (const loss of lossesOf(found, this.options)) this.options.warn(`the upgrade removes ${loss}`);
    // Only hand over the leader leases early if the first wave is the next thing to change. Leaving nodes are drained
    // before it, and during a handover no controller would replace their pods.
    const isNext = steps[0] === "talos" && broken.isKnown && broken.value.length === 0 && leaving.length === 0;
    await this.pullInstallers(found, isNext, tools);
    await this.saveSnapshot(found, tools);
    await removeNodes();

    this.hasChanged = true;
    await replaceMaskFlags(found, this.options, tools);
    const times: UpgradeTimes = {};
    // Talos comes first, unless its new version does not support the current Kubernetes version.
    for (const step of steps) {
      const startedMs = performance.now();
      const count = await (step === "talos"
        ? this.upgradeTalos(found, broken.isKnown ? broken.value : [], tools)
        : this.upgradeKubernetes(found, tools));
      if (count > 0) times[step] = Math.ceil((performance.now() - startedMs) / 1000 / count);
    }
    measured(times);
  }

  /**
   * Upgrades the cluster, once in a run.
   * @throws Error if a step fails; the cluster still works, and the next run continues
   */
  run(): Promise<void> {
    const { cluster, release } = this.options;
    this.started ??= this.live
      .connect()
      .then((tools) => this.upgrade(tools))
      .catch(async (error: unknown) => {
        throw new Error(
          `the upgrade of cluster ${cluster.name} to release ${release.name} has stopped: ${messageOf(error)}; ` +
            `${this.hasChanged ? ((await optionalDetail(this.describeProgress())) ?? "") : ""}the next \`up\` continues it`,
        );
      });
    return this.started;
  }

  /** Returns whether all nodes answer and run the release. An `up --target` can skip the upgrade. */
  async isComplete(): Promise<boolean> {
    if (this.started) return true;
    const { problems, otherKubernetes, waves } = await survey(this.options, await this.live.connect(), 0);
    return problems.length + otherKubernetes.length + waves.length === 0;
  }

  /** Describes what {@link run} will do; undefined if there is nothing to do. */
  async preview(): Promise<PlannedUpgrade | undefined> {
    return planUpgrade(this.options, await this.live.connect());
  }

  /**
   * Waits until the canaries are ready. No node is upgraded after them, so no gate would notice a canary that an
   * earlier run has left broken.
   */
  private async requireReadyCanaries({ nodes }: Survey, { kubernetes, talosctl }: Tools): Promise<void> {
    const { cluster, canaries, requireReady, healthTimeoutSeconds, progress } = this.options;
    if (!canaries || !requireReady) return;
    const names = canaries.nodes.filter((name) => nodes.some(({ node }) => node.name === name));
    const poll = withCauses(ofNodes(cluster.nodes, talosctl), async () => {
      const unready = (await kubernetes.nodes()).filter(({ name, ready }) => !ready && names.includes(name));
      return unready.map(({ name }) => `the canary ${name} is not ready`);
    });
    const problems = await tryUntil(reporting("waiting for the canaries", progress, poll), healthTimeoutSeconds);
    if (problems.length === 0) return;
    throw new Error(
      `${problems.join("; ")}; set the previous release, or ${describeSetting("rollout.requireReady", false)} if this change repairs it`,
    );
  }

  /**
   * Pulls the new installer on all nodes that need an upgrade.
   * @param isNext whether the first wave is the next to change. If it is a control plane node, its controller manager
   * and scheduler then give up their leases during the pull
   */
  private async pullInstallers({ waves }: Survey, isNext: boolean, tools: Tools): Promise<void> {
    const { gate, progress } = this.options;
    const nodes = waves.flat();
    if (!nodes[0]) return;
    const handover = isNext ? gate.beginHandover(nodes[0].node, tools) : undefined;
    await during("pulling the installer on all nodes", progress, () => pullInstallers(nodes, tools)).finally(
      () => handover,
    );
  }

  private async saveSnapshot(found: Survey, tools: Tools): Promise<void> {
    const { cluster, snapshot, log } = this.options;
    const [first] = controlPlanesOf(existingNodes(this.options));
    if (!first) return;
    const { talos, kubernetes } = lowestVersions(found);
    const path = await saveSnapshot(first, `${cluster.name}-talos-${talos}-kubernetes-${kubernetes}`, tools, snapshot);
    log(`saved an etcd snapshot as ${path}`);
  }

  /** Returns the number of waves, or 0 if it only continued an interrupted upgrade, whose duration says little. */
  private async upgradeTalos(found: Survey, broken: GateNode[], tools: Tools): Promise<number> {
    const { nodes, waves } = found;
    if (waves.length === 0) return 0;
    const repairs = repairsIn(found, broken);
    for (const { node } of repairs) this.options.log(`${node.name} is not healthy, so it goes first`);
    this.options.gate.expectRepairs(repairs.map(({ node }) => node.name));
    await new TalosUpgrade(this.options, tools).run(withRepairsFirst(waves, repairs));
    return waves.flat().length === nodes.length ? waves.length : 0;
  }

  /** Returns the number of nodes, or 0 if there was nothing to do. */
  private async upgradeKubernetes(found: Survey, tools: Tools): Promise<number> {
    const { nodes, otherKubernetes, endpoint, to } = found;
    const controlPlanes = controlPlanesOf(existingNodes(this.options));
    if (controlPlanes.length === 0 || this.hasKubernetes(found)) return 0;
    this.options.log(`Kubernetes ${otherKubernetes.join(", ") || to.kubernetes} -> ${to.kubernetes}`);
    await this.options.lock.hold();
    await supplyManifests(controlPlanes, this.options, tools);
    await upgradeKubernetes(tools.talosctl, { ...this.options, version: to.kubernetes, controlPlanes, endpoint });
    // talosctl only waits until the pods are ready, so also check that a controller manager and a scheduler work as
    // leaders.
    await waitForLeaders(this.options, tools);
    return nodes.length;
  }

  /**
   * Returns whether Kubernetes needs no upgrade. The nodes' versions don't show whether the last step, the manifests,
   * is done, so the last successful `up` must have had this version too.
   */
  private hasKubernetes({ otherKubernetes, to }: Survey): boolean {
    if (this.options.skipsKubernetes) return true;
    return otherKubernetes.length === 0 && this.options.before?.kubernetes === to.kubernetes;
  }

  /** Describes how many nodes run the new versions; nodes that do not respond do not count. */
  private async describeProgress(): Promise<string> {
    const { cluster, release } = this.options;
    const goal = this.options.canaries?.release.talos ?? cluster.talos;
    const nodes = existingNodes(this.options);
    const observed = await observeRunning(nodes, (await this.live.connect()).talosctl);
    const answers = [...observed.values()].map((answer) => (answer.isKnown ? answer.value : undefined));
    const talos = answers.filter((running) => running?.talos === goal).length;
    const kubernetes = answers.filter(
      (running) => running?.kubernetes === release.kubernetes && running.kubelet === release.kubernetes,
    ).length;
    return (
      `Talos ${goal} runs on ${talos} of ${nodes.length} nodes, ` +
      `Kubernetes ${release.kubernetes} on ${kubernetes}; `
    );
  }
}

/**
 * Fails if no node needs an upgrade, but Kubernetes can't tell whether one has another system staged for its next boot.
 * A reverted upgrade would otherwise count as undone. If nodes need an upgrade, their health check waits for
 * Kubernetes.
 */
function requireKnownWrites({ unknownWrites, waves }: Survey): void {
  if (unknownWrites === undefined || waves.length > 0) return;
  throw new Error(
    `cannot check whether a node starts another system at its next reboot: ${unknownWrites}; ` +
      `set ${describeSetting("rollout.requireReady", false)} if this change repairs Kubernetes`,
  );
}

/**
 * Refuses an unsigned system for a Secure Boot machine. The plan has the same check, but skips bare-metal machines that
 * do not answer.
 */
async function refuseUnsignedSystems({ waves }: Survey, { talosctl }: Tools): Promise<void> {
  for (const { node, next } of waves.flat()) {
    const isUnsigned = next.schematic !== undefined && !next.installer.includes("-secureboot/");
    if (node.macAddresses && isUnsigned && (await bootsSecurely(talosctl, node))) {
      throw new Error(
        `${node.name} uses Secure Boot, and would not start an unsigned system; set its \`secureBoot: true\``,
      );
    }
  }
}

/** Checks each node's identity, because another machine at its address would report the wrong versions. */
async function requireOwnMachines({ nodes }: Survey, tools: Tools): Promise<void> {
  const all = nodes.map(({ node }) => node);
  for (const answer of (await observeEach(all, (node) => tools.talosctl.requireOwnMachine(node))).values())
    if (!answer.isKnown) throw new Error(answer.reason);
}

function requireAllNodes({ problems }: Survey): void {
  if (problems.length === 0) return;
  const them = problems.length > 1 ? "them" : "it";
  throw new Error(`${problems.join("; ")}; start ${them}, or remove ${them} from ${settingsPlace()}; ${offlineHint}`);
}
