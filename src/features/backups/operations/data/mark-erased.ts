/** Decides which PVCs get a mark for the new disks of a node, and adds it. */
import { shortName } from "../../../../model/node-names.ts";
import type { Kubectl } from "../../../../operations/clients/kubectl.ts";
import type { ClaimObject } from "../../../../operations/clients/objects.ts";
import { mergeInto } from "../../../../operations/clients/write-objects.ts";
import type { Erasure } from "../../../../operations/observed/storage/erased-claims.ts";
import type { ClaimCopies } from "../../../../operations/observed/storage/volume-copies.ts";
import { isTemporary } from "./coverage.ts";
import { type Certainty, checkedAnnotation, erasedAnnotation, lossBy, markOf, markText } from "./erased-marks.ts";
import { Mover } from "./volsync/mover.ts";

export interface RecordedErasure extends Erasure {
  node: string;
  /** In ISO 8601. */
  erasedAt: string;
  /** The PVCs that got a mark and were not seen restored or accepted, by UID. @default Kubernetes has not answered yet */
  claims?: Record<string, Certainty>;
}

interface MarkPlan {
  /** Next value of {@link RecordedErasure.claims}. */
  claims: Record<string, Certainty>;
  /** The PVCs that must have no scheduled backups, with the annotations that they lack. */
  held: { claim: ClaimObject; annotations?: Record<string, string> }[];
}

/** @param isLate whether a scheduled backup can have saved the empty volumes in the meantime */
export function planMarks(erasure: RecordedErasure, seen: ClaimCopies, isLate: boolean): MarkPlan {
  const { erasedAt } = erasure;
  // A PVC that does not exist stays in the list, because a snapshot can bring it back.
  const plan: MarkPlan = { claims: { ...(erasure.claims ?? lostWith(erasure, seen, isLate)) }, held: [] };
  for (const claim of seen.claims) {
    const { uid, annotations } = claim.metadata;
    const [certainty, mark] = [plan.claims[uid], markOf(claim)];
    if (!certainty) continue;
    // The annotation can come from a clock that is ahead.
    if (!isLate || (annotations?.[checkedAnnotation] ?? "") < erasedAt) {
      const next = {
        certainty: mark?.certainty === "certain" ? mark.certainty : certainty,
        // An earlier mark has already stopped the backups.
        since: mark ? mark.since : isLate ? erasedAt.replace(/\.\d+/, "") : undefined,
      };
      plan.held.push({
        claim,
        annotations: { [erasedAnnotation]: markText(uid, next), [checkedAnnotation]: erasedAt },
      });
    } else if (mark) plan.held.push({ claim });
    else delete plan.claims[uid];
  }
  return plan;
}

function lostWith(erasure: RecordedErasure, seen: ClaimCopies, isLate: boolean): Record<string, Certainty> {
  const entries = seen.located.flatMap(({ claim, copies }) => {
    const volume = seen.volumes?.find(({ metadata }) => metadata.name === claim.spec.volumeName);
    const isOnNode = copies.every((copy) => shortName(copy.node) === shortName(erasure.node));
    const isNew = isLate && Date.parse(claim.metadata.creationTimestamp ?? "") > Date.parse(erasure.erasedAt);
    const certainty = volume && isOnNode && !isNew && !isTemporary(claim) && lossBy(erasure, volume);
    return certainty ? [[claim.metadata.uid, certainty]] : [];
  });
  return Object.fromEntries(entries);
}

/** Also ends the scheduled backups, which would save the empty volume as the latest one, and updates the given objects. */
export async function applyMarks({ held }: MarkPlan, kubectl: Kubectl): Promise<void> {
  for (const { claim, annotations } of held) {
    if (!annotations) continue;
    const { name, namespace } = claim.metadata;
    await mergeInto(kubectl, ["persistentvolumeclaims", name, "--namespace", namespace], { metadata: { annotations } });
    claim.metadata.annotations = { ...claim.metadata.annotations, ...annotations };
  }
  for (const { name, namespace } of held.map(({ claim }) => claim.metadata))
    await new Mover({ kind: "volume", namespace, name }, "backup", kubectl).remove();
}
