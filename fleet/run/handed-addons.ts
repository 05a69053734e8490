/**
 * Reads the add-ons that Argo CD and Sveltos install in the cluster itself. Hooks wait for them, but Pulumi does not
 * repeat a hook that has failed after its resource was stored, so the next `up` finds nothing to do.
 */

import type { AddonPlan } from "../../catalogue/addon.ts";
import { automated, engineNamespace } from "../../catalogue/delivery/argocd.ts";
import { managementReference } from "../../catalogue/delivery/sveltos-cluster.ts";
import { cli } from "../../config/command-name.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { ApplicationObject } from "../../operations/clients/custom-objects.ts";
import { engineTypes } from "../../operations/clients/custom-objects.ts";
import { queryCluster } from "../../operations/clients/query-cluster.ts";
import { unmetBy } from "../../operations/picture/platform/argocd-status.ts";
import { type ClusterSummary, progressOf, summaryType } from "../../operations/picture/platform/sveltos-status.ts";
import type { StackRun } from "./stack-run.ts";

/** Warns of add-ons that their engine has not deployed, and of paused Applications. */
export async function reportHandedAddons({ plan, outcome: { summary, warnings } }: StackRun): Promise<void> {
  if (!plan || summary?.kind !== "cluster") return;
  const of = (engine: string) =>
    plan.addons.filter(({ delivery, chart, fromGit }) => delivery === engine && chart && !fromGit);
  warnings.push(...(await argoWarnings(of("argocd"), summary.kubeconfig)));
  warnings.push(...(await sveltosWarnings(of("sveltos"), summary.kubeconfig)));
}

async function argoWarnings(addons: AddonPlan[], kubeconfig: string): Promise<string[]> {
  if (addons.length === 0) return [];
  const applications = await byName<ApplicationObject>(kubeconfig, engineTypes.argocd, engineNamespace);
  return addons.flatMap(({ name, awaited }) => {
    const application = applications.get(name);
    if (!application) return [];
    if (!valueAt(application, ["spec", "syncPolicy", "automated"])) {
      const patch = JSON.stringify({ spec: { syncPolicy: { automated } } });
      return `the Application ${name} is paused; resume it: ${cli("kubectl")} patch ${engineTypes.argocd} ${name} --namespace ${engineNamespace} --type merge --patch '${patch}'`;
    }
    return awaited
      ? unmetBy(application).map((reason) => `Argo CD has not deployed the add-on ${name}: ${reason}`)
      : [];
  });
}

async function sveltosWarnings(addons: AddonPlan[], kubeconfig: string): Promise<string[]> {
  if (addons.length === 0) return [];
  const summaries = await byName<ClusterSummary>(kubeconfig, summaryType, managementReference.namespace);
  return addons.flatMap(({ name }) => {
    const { state, reason } = progressOf(summaries.get(`${name}-sveltos-${managementReference.name}`), undefined);
    return state === "failed" ? `Sveltos has not deployed the add-on ${name}: ${reason}` : [];
  });
}

/** Empty if the cluster does not answer. */
async function byName<T>(kubeconfig: string, type: string, namespace: string): Promise<Map<string, T>> {
  const text = await queryCluster(kubeconfig, type, "--namespace", namespace);
  const { items = [] } = JSON.parse(text ?? "{}") as { items?: (T & { metadata: { name: string } })[] };
  return new Map(items.map((item) => [item.metadata.name, item]));
}
