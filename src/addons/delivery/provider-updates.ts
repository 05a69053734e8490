/**
 * Turns off Pulumi's own wait for an updated Cluster API provider, so that a hook can wait for it. After one failed
 * download in an upgrade, the operator never updates the condition `Ready` again. Pulumi ignores an outdated condition,
 * and would keep waiting.
 * Source: github.com/kubernetes-sigs/cluster-api-operator, v0.28.0: internal/controller/phase_lifecycle.go,
 * healthcheck/.
 */
import { valueAt } from "../../config/schema-tree.ts";
import { annotated } from "../../model/annotated.ts";
import type { KubernetesObject, Values } from "../addon.ts";
import { providerChart } from "../versions/providers.ts";
import { hasSameValues } from "./stored-inputs.ts";

/**
 * Annotation that counts update attempts. Pulumi stores an update even if its hook fails, so the next `up` needs a new
 * number to wait again.
 */
const attempt = "orrery/update-attempt";

/**
 * Returns the inputs of a Cluster API provider that the hook waits for; undefined for all other objects. It only adds
 * annotations, because Argo CD or Flux would revert a change to an annotation that is also in Git.
 * @param stored inputs of the deployed object
 * @param finished returns the version of the last successful `up`
 */
export function updatedProvider(
  object: KubernetesObject,
  stored: Values | undefined,
  finished?: (chart: { addon: string }) => string | undefined,
): KubernetesObject | undefined {
  const chart = providerChart(object);
  if (!chart || !stored) return undefined;
  const isFinished = (finished?.({ addon: chart.name }) ?? chart.version) === chart.version;
  const earlier = Number(valueAt(stored, ["metadata", "annotations", attempt])) || 0;
  const count = isFinished && hasSameValues(stored.spec, object.spec) ? earlier : earlier + 1;
  return count > 0 ? annotated(object, { "pulumi.com/skipAwait": "true", [attempt]: String(count) }) : undefined;
}
