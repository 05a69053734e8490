/**
 * Finds kubelets that get no serving certificate. Their nodes stay ready, but logs and metrics fail once the old
 * certificate has expired. Pure functions.
 * Source: github.com/postfinance/kubelet-csr-approver, v1.3.0: internal/controller/csr_controller.go;
 * kubernetes.io/docs/reference/access-authn-authz/certificate-signing-requests (garbage collection).
 */
import { valueAt } from "../../../config/schema-tree.ts";
import { conditionOf, isOverdue, wordsOf } from "./conditions.ts";
import type { PlatformFault } from "./findings.ts";
import { inspectionHint } from "./next-steps.ts";
import { downNodes, isNode, labelOf } from "./readiness.ts";
import type { ExpectedPlatform, SeenObject, SeenPlatform } from "./types.ts";

/** Time for which a request may stay pending. The approver answers within seconds, unless it is restarting. */
const longestPendingMs = 300_000;

export function kubeletRequestFindings(
  { addons, absentNodes = [] }: ExpectedPlatform,
  { objects, nowMs }: SeenPlatform,
): PlatformFault[] {
  const addon = addons.find(({ name }) => name === "kubelet-csr-approver");
  const serving = objects.filter((each) => valueAt(each, ["spec", "signerName"]) === "kubernetes.io/kubelet-serving");
  const byUser = Map.groupBy(serving, (each) => valueAt(each, ["spec", "username"]));
  const silent = new Set([...downNodes(objects), ...absentNodes]);
  return objects.filter(isNode).flatMap(({ metadata: { name } }): PlatformFault | [] => {
    const open = sinceLastApproval(byUser.get(`system:node:${name}`) ?? []);
    const [oldest, newest] = [open[0], open.at(-1)];
    // Ignore requests older than an hour: a waiting kubelet asks again every 15 minutes, so they are abandoned.
    // Kubernetes keeps them for a day, but deletes the approved request that followed them after an hour.
    if (!oldest || !newest || silent.has(name) || isOverdue(newest.metadata.creationTimestamp, nowMs)) return [];
    const denied = open.findLast((each) => conditionOf(each, "Denied", "True"));
    if (!denied && nowMs - timeOf(oldest) <= longestPendingMs) return [];
    const cause = denied ? wordsOf({ message: conditionOf(denied, "Denied")?.message }) : "it has not been approved";
    const reason = `the kubelet of ${name} gets no serving certificate: ${cause}`;
    const next = denied
      ? "if the name and the addresses are the node's, allow them with `providerRegex` or `providerIpPrefixes` in `addons.kubelet-csr-approver.values`"
      : inspectionHint(reason, newest);
    return { layer: "object", addon, object: labelOf(denied ?? newest), state: "failed", reason, next };
  });
}

/** Returns the requests that are newer than the last approved one, oldest first. */
function sinceLastApproval(requests: readonly SeenObject[]): SeenObject[] {
  const approvedMs = Math.max(...requests.filter((each) => conditionOf(each, "Approved", "True")).map(timeOf));
  return requests.filter((each) => timeOf(each) > approvedMs).sort((a, b) => timeOf(a) - timeOf(b));
}

function timeOf({ metadata }: SeenObject): number {
  return Date.parse(metadata.creationTimestamp ?? "");
}
