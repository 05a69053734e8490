/** Runs the steps that hold, restore and back up data in a downstream cluster. */
import * as pulumi from "@pulumi/pulumi";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { liveQuery } from "../../../operations/hooks/ends-with-engine.ts";
import { readClusterUid, waitForClusterUid } from "../../../operations/managed/connect.ts";
import type { DataStepsArgs } from "../../backups/plan/backup-args.ts";
import { BackupSteps } from "../../backups/resources/backup-steps.ts";
import type { DownstreamPlan } from "./cluster-plan.ts";

interface Place {
  parent: pulumi.Resource;
  delivery: "direct" | "git";
  /** Whether `up` waits for the machines. */
  wait?: boolean;
  /** Resources after which the cluster's API starts, or after which another tool creates the cluster. */
  after: pulumi.Resource[];
}

export class DataSteps {
  /** The step that must run before the applications start. */
  readonly hold: pulumi.Resource;
  private readonly steps: BackupSteps;
  private readonly workers: pulumi.Resource[] = [];

  constructor(name: string, plan: DownstreamPlan, args: DataStepsArgs, place: Place) {
    this.steps = new BackupSteps(`${name}-${plan.name}`, args, {
      parent: place.parent,
      isParked: plan.isParked,
      awaitsItems: place.wait && place.delivery === "direct" && !plan.isByTenant,
      clusterUid: clusterUid(plan, args, place),
      resourcesOf: () => this.workers,
      contentsOf: () => place.after,
    });
    this.hold = this.steps.hold;
  }

  /** Registers the restores and the schedule. @param workers resources after which the cluster can run pods */
  finish(workers: pulumi.Resource[]): void {
    this.workers.push(...workers);
    this.steps.finish();
  }
}

/** Waits for a cluster that Crossplane creates now, or that Git creates again, because the hold must not come late. */
function clusterUid(
  { name, isByTenant }: DownstreamPlan,
  { kubeconfig, deployed, lastUid }: DataStepsArgs,
  { delivery, after }: Place,
): pulumi.Output<string> {
  if (deployed.isDestroyed) return pulumi.output(lastUid);
  const isExpected = !isByTenant && (delivery === "direct" || lastUid !== "");
  const hint = delivery === "git" ? "check that Git has the files of `render`" : "check its TenantCluster";
  const ask = liveQuery(lastUid, async (config: string): Promise<string> => {
    const found = await observe(() => readClusterUid(config, name));
    if (found.isKnown && (found.value || !isExpected)) return found.value ?? lastUid;
    if (pulumi.runtime.isDryRun()) return found.isKnown ? pulumi.runtime.unknownValue : lastUid;
    return waitForClusterUid(config, name, hint).catch((error: unknown) => {
      throw new Error(`cannot check cluster ${name} for lost data: ${messageOf(error)}`);
    });
  });
  const ids = pulumi.all(after.map((resource) => (resource as pulumi.CustomResource).id));
  return pulumi.unsecret(pulumi.all([kubeconfig, ids]).apply(([config]) => ask(config)));
}
