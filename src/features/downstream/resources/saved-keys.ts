/** Copies the keys of downstream clusters into the state, and gives them to a cluster that is created again. */
import { Command } from "@pulumi/command/local/command.js";
import * as pulumi from "@pulumi/pulumi";
import { orrery } from "../../../config/command-name.ts";
import { requireCredential } from "../../../model/credentials.ts";
import { observe } from "../../../model/observation.ts";
import { liveQuery } from "../../../operations/hooks/ends-with-engine.ts";
import { hookLog, resourceHook, whenKnown } from "../../../operations/hooks/hooks.ts";
import { type KeysEnvironment, putKeysBack, readKeys } from "../operations/saved-keys.ts";
import type { DownstreamPlan } from "./cluster-plan.ts";

export interface SavedKeysArgs {
  clusters: readonly DownstreamPlan[];
  delivery: "direct" | "git";
  /** Credentials of the management cluster; secret. */
  kubeconfig: pulumi.Output<string>;
  /** The copies in the state, by cluster; secret. @default none */
  keys?: ReadonlyMap<string, string>;
  /** Whether the run must ask the management cluster even for keys that it has. @default false */
  asksAgain?: boolean;
  /** Whether the run only deletes. @default false */
  isDestroyed?: boolean;
}

export class SavedKeys {
  private readonly name: string;
  private readonly args: SavedKeysArgs;
  private readonly hook?: pulumi.ResourceHook;

  constructor(name: string, args: SavedKeysArgs) {
    this.name = name;
    this.args = args;
    const saved = args.clusters.filter((plan) => args.keys?.get(plan.name));
    if (saved.length === 0) return;
    this.hook = resourceHook(`${name}-downstream-keys`, async ({ newInputs }) => {
      const { namespace } = (newInputs as { metadata: { namespace: string } }).metadata;
      // A cluster that Git manages entirely gets its credentials from a Secret that all clusters share.
      for (const { name: cluster } of saved.filter((plan) => plan.fromGit || plan.name === namespace)) {
        await putKeysBack(
          await whenKnown(args.kubeconfig),
          cluster,
          requireCredential(args.keys?.get(cluster), "saved PKI"),
        );
      }
    });
  }

  /** Returns the hooks for an object without which Cluster API creates no machine. */
  before(hooks: pulumi.ResourceHookBinding | undefined): pulumi.ResourceHookBinding | undefined {
    return this.hook ? { ...hooks, beforeCreate: [...(hooks?.beforeCreate ?? []), this.hook] } : hooks;
  }

  /** @param after resources after which the cluster has its keys */
  save(plan: DownstreamPlan, parent: pulumi.Resource, after: pulumi.Resource[]): void {
    if (!plan.backups) return;
    const environment: Record<keyof KeysEnvironment, pulumi.Input<string>> = {
      ORRERY_KEYS_OF: plan.name,
      ORRERY_KEYS: this.keysOf(plan, after),
    };
    new Command(`${this.name}-${plan.name}-keys`, { environment, addPreviousOutputInEnv: false }, { parent });
  }

  /** Only Git and tenants can create a cluster with other keys than the saved ones. */
  private keysOf({ name, isByTenant }: DownstreamPlan, after: pulumi.Resource[]): pulumi.Output<string> {
    const { keys, delivery, kubeconfig, asksAgain, isDestroyed } = this.args;
    const saved = keys?.get(name) ?? "";
    if (isDestroyed || (saved && delivery === "direct" && !isByTenant && !asksAgain)) return pulumi.secret(saved);
    const warn = hookLog("warn");
    const again = `run ${orrery(`up ${pulumi.getStack()}`)} again`;
    const ask = liveQuery(saved, async (config: string): Promise<string> => {
      const found = await observe(() => readKeys(config, name));
      const current = (found.isKnown && found.value) || saved;
      const hint = found.isKnown ? `when its first machine exists, ${again}` : found.reason;
      if (!current && !(isByTenant && found.isKnown))
        warn(`the keys of cluster ${name} have no backup yet; ${hint}`, { reason: "pending-backup" });
      return current;
    });
    const ids = pulumi.all(after.map((resource) => (resource as pulumi.CustomResource).id));
    return pulumi.secret(pulumi.all([kubeconfig, ids]).apply(([config]) => ask(config)));
  }
}
