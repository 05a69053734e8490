/**
 * Traces a Certificate to the reason in its CertificateRequest, Order or Challenge. Pure functions.
 * Source: github.com/cert-manager/cert-manager, v1.21.4: pkg/controller/certificates (readiness, requestmanager, issuing),
 * pkg/controller/acmeorders, pkg/controller/acmechallenges.
 */
import { valueAt } from "../../../config/schema-tree.ts";
import { groupOf } from "../../../model/facts.ts";
import { conditionOf, failed, isOverdue, type Unready, wordsOf } from "./conditions.ts";
import { labelOf, unreadyOf } from "./readiness.ts";
import type { Listed, SeenObject } from "./types.ts";

/** The types that explain a failed issuance. They are only listed while a Certificate has a problem. */
export const issuanceTypes: readonly string[] = [
  "certificaterequest.cert-manager.io",
  "challenge.acme.cert-manager.io",
  "order.acme.cert-manager.io",
];

export function isCertificate({ apiVersion, kind }: SeenObject): boolean {
  return kind === "Certificate" && groupOf(apiVersion) === "cert-manager.io";
}

/**
 * Returns why a Certificate is not issued or not renewed.
 * @param issuance objects of the {@link issuanceTypes}. @default only the Certificate's own status counts
 */
export function certificateProblem(certificate: SeenObject, nowMs: number, issuance?: Listed): Unready | undefined {
  const unready = unreadyOf(certificate);
  const own = unready ?? overdueRenewal(certificate, nowMs);
  if (!own || certificate.metadata.deletionTimestamp) return own;
  const [unread] = issuance?.failures.values() ?? [];
  const found = deepestReason(certificate, issuance?.objects ?? []);
  const details = [found?.text, unread && `further details cannot be read: ${unread}`];
  return {
    ...own,
    reason: [own.reason, ...details].filter(Boolean).join("; "),
    source: found?.object,
    // Prefer the start of the current attempt, because `Ready` can have been false for much longer.
    since: conditionOf(certificate, "Issuing", "True")?.lastTransitionTime ?? found?.since ?? own.since,
  };
}

/** Reports an overdue renewal, because a Certificate stays ready until it expires, however often its renewal fails. */
function overdueRenewal({ status }: SeenObject, nowMs: number): Unready | undefined {
  const [due, end] = ["renewalTime", "notAfter"].map((field) => valueAt(status, [field]) as string | undefined);
  return isOverdue(due, nowMs) ? failed(`its renewal has been due since ${due}, and it expires at ${end}`) : undefined;
}

function deepestReason(
  certificate: SeenObject,
  all: readonly SeenObject[],
): { text: string; object?: SeenObject; since?: string } | undefined {
  const next = Number(valueAt(certificate.status, ["revision"]) ?? 0) + 1;
  const requests = ownedBy([certificate], all).filter(
    ({ metadata }) => Number(metadata.annotations?.["cert-manager.io/certificate-revision"]) === next,
  );
  const orders = ownedBy(requests, all);
  for (const object of [...ownedBy(orders, all), ...orders, ...requests]) {
    const reason = reasonOf(object);
    if (reason) return { text: `${labelOf(object)}: ${reason}`, object, since: object.metadata.creationTimestamp };
  }
  // Fall back to the condition `Issuing`, the only place that keeps the error between two attempts.
  const failure = valueAt(certificate.status, ["lastFailureTime"]) && conditionOf(certificate, "Issuing", "False");
  return failure ? { text: wordsOf(failure) } : undefined;
}

function reasonOf(object: SeenObject): string | undefined {
  if (object.kind !== "CertificateRequest") {
    const { state, reason } = (object.status ?? {}) as { state?: string; reason?: string };
    return state === "valid" ? undefined : reason;
  }
  const unmet = conditionOf(object, "Denied", "True") ?? conditionOf(object, "Ready", "False");
  if (unmet) return wordsOf(unmet);
  return conditionOf(object, "Approved", "True") ? undefined : "it has not been approved";
}

function ownedBy(owners: readonly SeenObject[], all: readonly SeenObject[]): SeenObject[] {
  return all.filter(({ metadata: { namespace, ownerReferences = [] } }) =>
    owners.some(
      ({ kind, metadata }) =>
        metadata.namespace === namespace &&
        ownerReferences.some((owner) => owner.kind === kind && owner.name === metadata.name),
    ),
  );
}
