/**
 * Upgrades a running cluster: Talos on one node at a time through the gate, and Kubernetes as a whole. Every step first
 * reads what the nodes run, so an interrupted upgrade continues where it stopped. New machine configurations are
 * applied afterwards: one with another Kubernetes version would only upgrade a single node, without any check.
 * Source: github.com/siderolabs/talos, v1.11.5 and v1.13.9: cmd/talosctl/cmd/talos/{upgrade,upgrade-k8s}.go,
 * pkg/cluster/kubernetes/.
 */
import { compareVersions, minorOf } from "../../config/compatibility.ts";
import type { UpgradeTimes } from "../../facts/facts.ts";
import { messageOf, upgradePrefix } from "../../facts/message.ts";
import { tryUntil } from "../../machines/wait.ts";
import { Operation, type OperationOptions, type Tools } from "../clients/cluster-tools.ts";
import type { Gate } from "../health/gate.ts";
import { controlPlanesOf, type GateNode } from "../health/health.ts";
import { describeReboots } from "../nodes/rollout.ts";
import { type ConfiguredVersions, type RunningVersions, runsSystem, versionsIn } from "./node-versions.ts";
import { removedApis } from "./removed-apis.ts";
import { type SnapshotOptions, saveSnapshot } from "./snapshot.ts";
import { type ClusterVersions, isCiliumFirst, type UpgradeStep, upgradeOrder } from "./upgrade-order.ts";
import { describeDuration } from "./upgrade-times.ts";

interface UpgradeOptions extends Omit<OperationOptions, "drainTimeoutSeconds" | "requireReady"> {
  release: { name: string; kubernetes: string; cilium: string };
  /** Versions of the last successful `up`. @default unknown */
  before?: ClusterVersions;
  /** Removes nodes that are no longer planned. Their Talos version can be too old for the new Kubernetes version. */
  removeNodes: () => Promise<void>;
  isNew: (node: string) => boolean;
  /** Location of the etcd snapshot before the upgrade. */
  snapshot: SnapshotOptions;
  gate: () => Promise<Pick<Gate, "restart">>;
  /** Names of the nodes, grouped by those that are upgraded together. */
  waves: readonly (readonly string[])[];
  /** Durations of the last upgrade. @default unknown */
  times?: UpgradeTimes;
  /** Receives the durations of this upgrade when it has succeeded. */
  measured: (times: UpgradeTimes) => void;
}

interface UpgradeNode {
  node: GateNode;
  running: RunningVersions;
  next: ConfiguredVersions;
}

export class Upgrade extends Operation<UpgradeOptions> {
  private started?: Promise<void>;

  /**
   * Upgrades the cluster, once in a run.
   * @throws Error if a step fails; the cluster still works, and the next run continues
   */
  run(): Promise<void> {
    this.started ??= this.upgrade();
    return this.started;
  }

  /** Returns whether all nodes answer and run the release. An `up --target` can skip the upgrade. */
  async isComplete(): Promise<boolean> {
    if (this.started) return true;
    const { nodes, problems } = await this.tools.use((tools) => this.read(tools, 0));
    return problems.length === 0 && this.otherKubernetes(nodes).length === 0 && this.outdated(nodes).length === 0;
  }

  /** Describes what {@link run} will do; empty if there is nothing to do. */
  async preview(): Promise<string> {
    const { nodes, problems, removed } = await this.tools.use(async (tools) => ({
      ...(await this.read(tools, 0)),
      removed: await this.describeRemoved(tools),
    }));
    const { cluster, release, times = {} } = this.options;
    const outdated = this.outdated(nodes);
    const waves = this.wavesOf(outdated);
    const talos = [...new Set(outdated.map(({ running }) => running.talos))].sort();
    const kubernetes = this.otherKubernetes(nodes);
    const reboots = describeReboots(waves.map((wave) => wave.map(({ node }) => node.name)));
    const lines: Record<UpgradeStep, string[]> = {
      talos: outdated.length > 0 ? [`  Talos        ${talos.join(", ")} -> ${cluster.talos}   ${reboots}`] : [],
      kubernetes:
        kubernetes.length === 0
          ? []
          : [`  Kubernetes   ${kubernetes.join(", ")} -> ${release.kubernetes}   ${removed}`],
    };
    const { first, last } = this.describeCilium();
    const steps = [...first, ...this.order(nodes).flatMap((step) => lines[step]), ...last];
    if (steps.length + problems.length === 0) return "";
    const work = { talos: waves.length, kubernetes: kubernetes.length === 0 ? 0 : nodes.length };
    const duration = describeDuration(times, work);
    const title = `${upgradePrefix}${release.name}`;
    const blockers = problems.map((problem) => `  Blocked by   ${problem}`);
    return [title, ...steps, ...(duration ? [`  Duration     ${duration}`] : []), ...blockers].join("\n");
  }

  /** Describes the APIs in use that the new Kubernetes version removes, according to the API servers that answer. */
  private async describeRemoved(tools: Tools): Promise<string> {
    const { release } = this.options;
    const servers = controlPlanesOf(this.existing);
    const api = await tools.kubectl().catch(() => undefined);
    const metrics = await Promise.all(servers.map(({ address }) => api?.metrics(address).catch(() => undefined)));
    const silent = servers.filter((_, index) => metrics[index] === undefined).map(({ name }) => name);
    const apis = removedApis(metrics.join("\n"), release.kubernetes);
    const found =
      apis.length > 0
        ? `removes APIs that clients have used since the API server started; update the clients first: ${apis.join(", ")}`
        : "no API in use is removed";
    if (silent.length === 0) return found;
    const unknown = `the API server of ${silent.join(", ")} does not report which APIs are in use`;
    return apis.length > 0 ? `${found}; ${unknown}` : unknown;
  }

  /** Pulumi upgrades Cilium, before or after the nodes. */
  private describeCilium(): { first: string[]; last: string[] } {
    const { cluster, release, before } = this.options;
    if (before?.cilium === undefined || before.cilium === release.cilium) return { first: [], last: [] };
    const line = `  Cilium       ${before.cilium} -> ${release.cilium}`;
    if (!isCiliumFirst(before, { ...release, talos: cluster.talos })) return { first: [], last: [line] };
    const reason = `Cilium ${before.cilium} is not tested with Kubernetes ${release.kubernetes}`;
    return { first: [`${line}   before the nodes: ${reason}`], last: [] };
  }

  private async upgrade(): Promise<void> {
    const { cluster, release, healthTimeoutSeconds } = this.options;
    let hasStarted = false;
    try {
      const { nodes, problems } = await this.tools.use((tools) => this.read(tools, healthTimeoutSeconds));
      if (problems.length > 0) {
        const them = problems.length > 1 ? "them" : "it";
        throw new Error(`${problems.join("; ")}; start ${them}, or remove ${them} from the stack file`);
      }
      const order = this.order(nodes);
      if (this.hasKubernetes(nodes) && this.outdated(nodes).length === 0) return;
      await this.saveSnapshot(nodes);
      await this.options.removeNodes();
      hasStarted = true;
      const times: UpgradeTimes = {};
      for (const step of order) {
        const startedMs = performance.now();
        const count = await (step === "talos" ? this.upgradeTalos(nodes) : this.upgradeKubernetes(nodes));
        if (count > 0) times[step] = Math.ceil((performance.now() - startedMs) / 1000 / count);
      }
      this.options.measured(times);
    } catch (error) {
      throw new Error(
        `the upgrade of cluster ${cluster.name} to release ${release.name} has stopped: ${messageOf(error)}; ` +
          `${hasStarted ? await this.describeProgress().catch(() => "") : ""}the next \`up\` continues it`,
      );
    }
  }

  /** Describes how many nodes run the new versions; nodes that do not respond do not count. */
  private async describeProgress(): Promise<string> {
    const { cluster, release } = this.options;
    const nodes = this.existing;
    const answers = await this.tools.use((tools) =>
      Promise.all(nodes.map((node) => this.versionsOf(node, tools).catch(() => undefined))),
    );
    const count = (isNewVersion: (running: RunningVersions) => boolean) =>
      answers.filter((running) => running && isNewVersion(running)).length;
    const talos = count((running) => running.talos === cluster.talos);
    const kubernetes = count((running) => this.otherKubernetes([{ running }]).length === 0);
    return (
      `Talos ${cluster.talos} runs on ${talos} of ${nodes.length} nodes, ` +
      `Kubernetes ${release.kubernetes} on ${kubernetes}; `
    );
  }

  /** Whether Kubernetes is upgraded. Its last step, the manifests, shows only in the record of the last `up`. */
  private hasKubernetes(nodes: UpgradeNode[]): boolean {
    const { before, release } = this.options;
    return this.otherKubernetes(nodes).length === 0 && before?.kubernetes === release.kubernetes;
  }

  private async saveSnapshot(nodes: UpgradeNode[]): Promise<void> {
    const { cluster, snapshot, log } = this.options;
    const first = nodes.find(({ node }) => node.role === "controlplane");
    if (!first) return;
    const kubernetes = lowestKubernetes(nodes);
    const name = `${cluster.name}-talos-${first.running.talos}-kubernetes-${kubernetes}`;
    const path = await this.tools.use((tools) => saveSnapshot(first.node, name, tools, snapshot));
    log(`saved a snapshot of etcd as ${path}`);
  }

  /** Returns the number of waves, or 0 if it only continued an interrupted upgrade, whose duration says little. */
  private async upgradeTalos(nodes: UpgradeNode[]): Promise<number> {
    const outdated = this.outdated(nodes);
    const waves = this.wavesOf(outdated);
    for (const wave of waves) {
      const results = await Promise.allSettled(wave.map((node) => this.upgradeNode(node)));
      const failures = results.flatMap((result) => (result.status === "rejected" ? messageOf(result.reason) : []));
      if (failures.length > 0) throw new Error(failures.join("; "));
    }
    return outdated.length === nodes.length ? waves.length : 0;
  }

  private wavesOf(nodes: UpgradeNode[]): UpgradeNode[][] {
    const waves = this.options.waves.map((wave) => nodes.filter(({ node }) => wave.includes(node.name)));
    return waves.filter((wave) => wave.length > 0);
  }

  private async upgradeNode({ node, running, next }: UpgradeNode): Promise<void> {
    const { cluster, gate, log } = this.options;
    log(`${node.name}: Talos ${running.talos} -> ${cluster.talos}`);
    let reason = "";
    await (await gate()).restart(node.name, "was upgraded", async ({ talosctl }) => {
      reason = await talosctl.upgrade(node, next.installer);
    });
    // talosctl also succeeds if the node has returned to its old system.
    const after = await this.tools.use((tools) => this.versionsOf(node, tools));
    const isInstalled = runsSystem({ ...after, installer: next.installer }, cluster.talos, next);
    if (!isInstalled) {
      throw new Error(
        `${node.name} returned to Talos ${after.talos}, because ${cluster.talos} did not start on it${reason ? `: ${reason}` : ""}; ` +
          `check \`talosctl -n ${node.address} dmesg\` and the console of the machine`,
      );
    }
  }

  /** Returns the number of nodes, or 0 if there was nothing to do. */
  private async upgradeKubernetes(nodes: UpgradeNode[]): Promise<number> {
    const { release, log } = this.options;
    const first = nodes.find(({ node }) => node.role === "controlplane");
    if (!first || this.hasKubernetes(nodes)) return 0;
    log(`Kubernetes ${this.otherKubernetes(nodes).join(", ") || release.kubernetes} -> ${release.kubernetes}`);
    await this.tools.use(({ talosctl }) => talosctl.upgradeKubernetes(first.node, release.kubernetes));
    return nodes.length;
  }

  /** @throws Error if a node runs a newer minor version, for example after a reverted upgrade */
  private order(nodes: UpgradeNode[]): UpgradeStep[] {
    if (nodes.length === 0) return [];
    const { cluster, release } = this.options;
    const to = { talos: cluster.talos, kubernetes: release.kubernetes };
    for (const { node, running } of nodes) {
      const newer = [
        [`Talos ${running.talos}`, running.talos, to.talos],
        [`Kubernetes ${running.kubernetes}`, running.kubernetes, to.kubernetes],
      ].find(([, current = "", wanted = ""]) => compareVersions(minorOf(wanted), minorOf(current)) < 0);
      if (newer) {
        throw new Error(
          `${node.name} runs ${newer[0]}, which cannot be downgraded; set the release to one with this version and finish its upgrade`,
        );
      }
    }
    const from = { talos: lowest(nodes.map(({ running }) => running.talos)), kubernetes: lowestKubernetes(nodes) };
    const order = upgradeOrder(from, to);
    if (order) return order;
    throw new Error(
      `Talos ${to.talos} does not support Kubernetes ${from.kubernetes}, and Talos ${from.talos} does not support Kubernetes ${to.kubernetes}`,
    );
  }

  /** Returns the Kubernetes versions of nodes that differ from the release: newer ones if an upgrade was reverted. */
  private otherKubernetes(nodes: Pick<UpgradeNode, "running">[]): string[] {
    const versions = new Set(nodes.flatMap(({ running }) => [running.kubernetes, running.kubelet]));
    return [...versions].filter((version) => version !== this.options.release.kubernetes).sort(compareVersions);
  }

  private get existing(): GateNode[] {
    return this.options.cluster.nodes.filter(({ name }) => !this.options.isNew(name));
  }

  private outdated(nodes: UpgradeNode[]): UpgradeNode[] {
    return nodes.filter(({ running, next }) => !runsSystem(running, this.options.cluster.talos, next));
  }

  /**
   * Reads the versions of all nodes that answer.
   * @param patienceSeconds timeout for a node to respond
   */
  private async read(tools: Tools, patienceSeconds: number): Promise<{ nodes: UpgradeNode[]; problems: string[] }> {
    const problems: string[] = [];
    const nodes = await Promise.all(
      this.existing.map(async (node): Promise<UpgradeNode[]> => {
        const next = versionsIn(await this.options.machineConfiguration(node.name));
        let running: RunningVersions | undefined;
        // An interrupted run can have left the node rebooting.
        const reasons = await tryUntil(async () => {
          running = await this.versionsOf(node, tools);
        }, patienceSeconds);
        if (running) return [{ node, running, next }];
        problems.push(`${node.name} does not answer: ${reasons.join("; ")}`);
        return [];
      }),
    );
    return { nodes: nodes.flat(), problems };
  }

  private async versionsOf(node: GateNode, { talosctl }: Tools): Promise<RunningVersions> {
    const [talos, schematic, configuration] = await Promise.all([
      talosctl.version(node),
      talosctl.schematic(node),
      talosctl.machineConfiguration(node),
    ]);
    return { ...versionsIn(configuration), schematic, talos };
  }
}

function lowestKubernetes(nodes: UpgradeNode[]): string {
  return lowest(nodes.flatMap(({ running }) => [running.kubernetes, running.kubelet]));
}

function lowest(versions: string[]): string {
  return versions.toSorted(compareVersions)[0] ?? "";
}
