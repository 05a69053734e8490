/**
 * Ends the token renewal of an older or adopted Sveltos.
 * Up to Orrery 1.3, Sveltos reached its own cluster with a token for five hours, which it renewed. The chart's job now
 * stores and selects a permanent token after each upgrade, but it keeps the renewal, which would replace that token. The
 * same applies to an adopted Sveltos, because the renewal is the default of the chart.
 * Source: github.com/projectsveltos/register-mgmt-cluster, v1.14.0: cmd/main.go (`patchSveltosCluster`);
 * sveltoscluster-manager, v1.13.0: controllers/sveltoscluster_controller.go (`shouldRenewTokenRequest`).
 */
import { valueAt } from "../../../config/schema-tree.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { patchObject } from "../../../operations/clients/write-objects.ts";

/**
 * Disables the renewal if the chart values ask for a permanent token. Must run before the upgrade: Pulumi then repeats
 * it after a failure, and no renewal can follow the job. Until the job has run, Sveltos uses its last token.
 */
export async function endTokenRenewal(
  kubeconfig: KubeconfigText,
  { name, namespace }: { name: string; namespace: string },
  values: unknown,
): Promise<void> {
  const job = valueAt(values, ["registerMgmtClusterJob", "registerMgmtCluster"]);
  const args = valueAt(job, ["args"]);
  if (!Array.isArray(args) || !args.includes("--service-account-token=true")) return;
  // With these flags, the job may store no token for this cluster, which then still needs the renewal.
  const extra = Object.keys(valueAt(job, ["extraArgs"]) ?? {}).map((key) => `--${key}`);
  if ([...args, ...extra].some((arg) => /^--(skip-self-registration|name|namespace)\b/.test(arg))) return;
  const place = { type: "sveltosclusters.lib.projectsveltos.io", name, namespace };
  await patchObject(LiveCluster.at(kubeconfig).kubectl, place, { spec: { tokenRequestRenewalOption: null } });
}
