import { failedWith } from "../../../operations/clients/errors.ts";
import { observeList } from "../../../operations/observed/object-list.ts";
import { foreignText } from "../../../operations/observed/platform/foreign-text.ts";
import type { StackOutcome } from "../../summary/outcome.ts";
import { isAvailable } from "../../summary/stack-summary.ts";

/**
 * Returns the JSON of `kubectl get` for a check that only warns; undefined if the request fails. It then warns that the
 * check was skipped, unless the CRD is not installed, or the summary already shows that the cluster is unreachable.
 * @param subject completes the sentence "cannot check ..."
 */
export async function listForCheck(
  { summary, warnings }: Pick<StackOutcome, "summary" | "warnings">,
  subject: string,
  ...args: string[]
): Promise<string | undefined> {
  if (summary?.kind !== "cluster") return undefined;
  const list = await observeList(summary.kubeconfig, ...args);
  if (list.isKnown) return list.value;
  if (isAvailable(summary) && !failedWith(list.reason, "missing-type"))
    warnings.push(`cannot check ${subject}: ${foreignText().line(list.reason)}`);
  return undefined;
}
