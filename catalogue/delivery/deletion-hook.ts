/** Rejects deletions that would lose data, or delete objects that only Git manages now. */

import * as pulumi from "@pulumi/pulumi";
import { cli, stackFileCommand } from "../../config/command-name.ts";
import { type Deployed, groupOf } from "../../facts/facts.ts";
import { readNames, readVolumes, type Volume } from "../../operations/clients/persistent-volumes.ts";
import type { DeployedStack } from "../../operations/guards/deployed-stack.ts";
import { hookLog, refusalLog, resourceHook, valueForHook } from "../../operations/hooks/hooks.ts";
import type { KubernetesObject } from "../addon.ts";
import { catalogue } from "../addons/index.ts";
import { withDeployedNamespaces } from "../plan/addon-namespaces.ts";
import {
  type Context,
  type Deletion,
  type DeletionRisk,
  deletionRiskOf,
  describeLoss,
  describeObjects,
} from "../plan/lost-volumes.ts";
import { objectId, ownedByGit } from "./from-git.ts";

export interface PlatformHookArgs extends Omit<Context, "catalogue"> {
  kubeconfig: pulumi.Output<string>;
  deployed: DeployedStack;
  namespaceOf?: Deployed["namespaceOf"];
}

/**
 * Creates a `beforeDelete` hook for all resources of add-ons. A preview reports what `up` will reject.
 * @param name of the hook, which existing state refers to
 */
export function keepHook(name: string, args: PlatformHookArgs): pulumi.ResourceHook {
  const preview = pulumi.runtime.isDryRun();
  const warn = hookLog("warn");
  const warnOfLoss = (message: string) => warn(message, { effects: ["data-loss"] });
  const refuse = refusalLog();
  const info = hookLog("info");
  const logged = new Set<string>();
  const once = (log: typeof warn, message: string, subject = message) => {
    if (!logged.has(subject)) log(message);
    logged.add(subject);
  };
  const managedByGit = new Set(ownedByGit(args.addons).map(objectId));
  const lossOf = lossReader(args.kubeconfig);

  return resourceHook(
    name,
    async ({ urn, name: resource, oldInputs }) => {
      if (args.deployed.isDestroyed) return;
      const isManagedByGit =
        "kind" in (oldInputs as object) && managedByGit.has(objectId(oldInputs as KubernetesObject));
      if (isManagedByGit && preview) {
        // The fleet program also previews these deletions, and removes the resources from the state instead.
        once(info, gitWarning());
      } else if (isManagedByGit) {
        throw new Error(
          `only Git manages it now, so it must be kept; remove it from Pulumi's state instead: run ${stackFileCommand("up")}, or ${cli("pulumi")} state delete '${urn}' --target-dependents`,
        );
      } else {
        const deletion = deletionOf(resource, oldInputs);
        const risk = deletionRiskOf(deletion, {
          ...args,
          catalogue: withDeployedNamespaces(catalogue(), args.namespaceOf),
        });
        if (!risk || (risk.isPlanned && !args.deployed.isReplaced())) return;
        if (risk.isPlanned && deletion.kind === "Namespace") {
          // The state contains the same namespace under an old resource name.
          throw new Error(
            `cannot delete ${risk.subject}: the program still contains it; remove the old resource from Pulumi's state instead: ${cli("pulumi")} state delete '${urn}'`,
          );
        }
        const loss = await lossOf(risk);
        if (loss === undefined) return;
        if (risk.isAllowed) {
          once(warnOfLoss, `the data of ${risk.subject} is permanently deleted: ${loss}`, loss);
          return;
        }
        const problem = `cannot delete ${risk.subject}: ${loss}; ${risk.remedy}`;
        if (!preview) throw new Error(problem);
        once(refuse, problem, loss);
      }
    },
    { onDryRun: true },
  );
}

const gitWarning = (): string =>
  `\`pulumi up\` rejects the deletion of objects that only Git manages now; ${stackFileCommand("up")} removes them from Pulumi's state instead`;

/**
 * Returns a function that describes which data a deletion would lose; undefined if none. Deletions that are checked at
 * the same time share one read of the volumes. A preview reads the volumes once, and ignores an unavailable cluster.
 */
function lossReader(kubeconfig: pulumi.Output<string>): (risk: DeletionRisk) => Promise<string | undefined> {
  const purpose = "cannot check which data would be lost";
  const preview = pulumi.runtime.isDryRun();
  const configuration = valueForHook(kubeconfig);
  let read: Promise<Volume[]> | undefined;
  const describe = async ({ isLost, deletedTypes }: DeletionRisk, config: string) => {
    read ??= readVolumes(config, purpose).finally(() => {
      if (!preview) read = undefined;
    });
    const lost = (await read).filter(isLost);
    const losses = lost.length > 0 ? [describeLoss(lost)] : [];
    for (const type of deletedTypes) {
      const names = await readNames(config, purpose, type);
      if (names.length > 0) losses.push(describeObjects(type, names));
    }
    return losses.length > 0 ? losses.join(", and ") : undefined;
  };
  return async (risk) => {
    const config = await configuration();
    if (config === undefined) return undefined;
    return preview ? describe(risk, config).catch(() => undefined) : describe(risk, config);
  };
}

function deletionOf(resource: string, inputs: unknown): Deletion {
  const { kind, apiVersion = "", metadata, name = "", namespace } = inputs as Partial<KubernetesObject & Deletion>;
  if (!metadata) return { resource, name, namespace };
  return { resource, kind, group: groupOf(apiVersion), name: metadata.name, namespace: metadata.namespace };
}
