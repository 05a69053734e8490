import * as pulumi from "@pulumi/pulumi";
import { deliveries } from "../../../addons/delivery/delivery.ts";
import { type Context, deletionRiskOf, describeLoss } from "../../../addons/plan/lost-volumes.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { enforceFindings, type Finding, finding, refusals } from "../../../model/findings.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { observe } from "../../../model/observation.ts";
import { nameOf } from "../../../model/urn.ts";
import { readVolumes } from "../../../operations/observed/storage/claimed-volumes.ts";

const engineKinds = (): string[] => deliveries().flatMap(({ chartKind }) => chartKind?.toLowerCase() ?? []);

/**
 * Rejects the removal of add-ons whose volumes are in use, before the nodes change: nodes first lose what the add-on
 * requires of them, such as the folder with its volumes.
 * @param urns of all resources in the state
 * @param kubeconfig of the running cluster
 * @throws pulumi.RunError with the claims and a remedy
 */
export async function refuseRemovedStorage(
  context: Omit<Context, "catalogue">,
  urns: readonly string[],
  kubeconfig: KubeconfigText,
): Promise<void> {
  enforceFindings("removed-storage", await checkRemovedStorage(context, urns, kubeconfig), pulumi.RunError);
}

async function checkRemovedStorage(
  context: Omit<Context, "catalogue">,
  urns: readonly string[],
  kubeconfig: KubeconfigText,
): Promise<Finding[]> {
  const { cluster, addons } = context;
  const removed = catalogue().filter(
    ({ name, namespace, machine, volumeDrivers }) =>
      machine &&
      volumeDrivers &&
      !addons.some((addon) => addon.name === name) &&
      // The stack file can have chosen another namespace, so also look for the resources of the add-on's chart.
      [`namespace-${namespace.name}`, name, ...engineKinds().map((kind) => `${name}-${kind}`)].some((resource) =>
        urns.some((urn) => nameOf(urn) === `${cluster}-${resource}`),
      ),
  );
  for (const { name } of removed) {
    const risk = deletionRiskOf({ resource: `${cluster}-${name}`, name }, { ...context, catalogue: catalogue() });
    if (!risk || risk.isAllowed) continue;
    const volumes = await observe(() => readVolumes(kubeconfig, `cannot remove ${risk.subject}`));
    if (!volumes.isKnown) return [finding.unknown(volumes.reason)];
    const lost = volumes.value.filter(risk.isLost);
    if (lost.length > 0) return refusals(`cannot delete ${risk.subject}: ${describeLoss(lost)}; ${risk.hint}`);
  }
  return [];
}
