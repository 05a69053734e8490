import * as pulumi from "@pulumi/pulumi";
import type { PlannedUpgrade } from "../../model/effects.ts";
import type { Deployed } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { once } from "../../model/once.ts";
import { whileAnswering } from "../../util/idle-timeout.ts";
import { controlPlanesOf } from "../clients/cluster-nodes.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import type { Created } from "../health/absence.ts";
import { pairProblem } from "../health/health.ts";
import { clusterInState } from "../observed/deployed-nodes.ts";
import { BudgetPreview } from "./budget-preview.ts";

interface NodePreviewsArgs {
  options: OperationOptions;
  created: Created;
  deployed: Deployed;
  planUpgrade: () => Promise<PlannedUpgrade | undefined>;
  reportUpgrade: (upgrade: PlannedUpgrade) => void;
  /** Reports an alarm of etcd, and what `up` does about it. */
  describeAlarm: () => Promise<unknown>;
}

/** The reports that the previews of all nodes share, so that each appears once. */
export class NodePreviews {
  private readonly args: NodePreviewsArgs;
  private readonly budgets: BudgetPreview;
  /** Nodes that the upgrade reboots, once a preview has reported it. */
  private upgraded: readonly string[] = [];

  constructor(args: NodePreviewsArgs) {
    this.args = args;
    this.budgets = new BudgetPreview(args.options);
  }

  /** Returns whether a preview cannot ask a machine, because `up` creates or starts it. */
  readonly isMissing = (node: string): boolean =>
    pulumi.runtime.isDryRun() &&
    (this.args.created.machines.has(node) || this.args.deployed.nodes.get(node)?.isOff === true);

  /** Returns whether a preview already lists a node in the upgrade of its cluster, or as a new machine. */
  readonly isCovered = (node: string): boolean =>
    this.upgraded.includes(node) || (pulumi.runtime.isDryRun() && this.args.created.machines.has(node));

  readonly describeUpgrade = once(async () => {
    const upgrade = await this.args.planUpgrade();
    this.upgraded = upgrade?.reboots ?? [];
    if (upgrade) this.args.reportUpgrade(upgrade);
  });

  /** Reports the disruption budgets and the alarm of etcd that would block the drains of these nodes. */
  readonly describeDrains = async (nodes: string[]): Promise<void> => {
    await Promise.all([this.budgets.warn(nodes), nodes.length > 0 && this.describeAlarm()]);
  };

  describeAlarm(): Promise<unknown> {
    return this.args.describeAlarm();
  }

  /**
   * Returns why a control plane node can never reboot: etcd has exactly two members. Only asks etcd if the state has
   * two control plane nodes, because previews often have no access to the cluster.
   */
  readonly pairProblem = async (node: string): Promise<string | undefined> => {
    const { cluster } = this.args.options;
    if (controlPlanesOf(clusterInState(this.args.deployed).nodes).length !== 2) return undefined;
    const ask = async () => pairProblem(cluster.nodes, node, (await new LiveCluster(cluster).connect()).talosctl);
    // Report nothing without an answer, because `up` checks the quorum before the reboot anyway.
    const problem = await whileAnswering(() => observe(ask));
    return problem?.isKnown ? problem.value : undefined;
  };
}
