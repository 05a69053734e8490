import { engineNamespace } from "../../../addons/argocd.ts";
import type { StackRun } from "../../../cli/run/stack-run.ts";
import { listForCheck } from "../../../cli/run/status/list-for-check.ts";
import { cli } from "../../../config/command-name.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { type ApplicationObject, engineTypes } from "../../../operations/clients/custom-objects.ts";
import { automated } from "../delivery/argocd.ts";

/** Warns of the Applications of add-ons that a failed move to another delivery has left paused. */
export async function reportPausedApplications({ plan, outcome }: StackRun): Promise<void> {
  const addons =
    plan?.addons.filter(({ delivery, chart, fromGit }) => delivery === "argocd" && chart && !fromGit) ?? [];
  if (addons.length === 0) return;
  const subject = "whether Applications of Argo CD are paused";
  const text = await listForCheck(outcome, subject, engineTypes.argocd, "--namespace", engineNamespace);
  const { items = [] } = JSON.parse(text ?? "{}") as { items?: ApplicationObject[] };
  const patch = JSON.stringify({ spec: { syncPolicy: { automated } } });
  for (const { name } of addons) {
    const application = items.find(({ metadata }) => metadata.name === name);
    if (!application || valueAt(application, ["spec", "syncPolicy", "automated"])) continue;
    outcome.warnings.push(
      `the Application ${name} is paused; resume it: ${cli("kubectl")} patch ${engineTypes.argocd} ${name} --namespace ${engineNamespace} --type merge --patch '${patch}'`,
    );
  }
}
