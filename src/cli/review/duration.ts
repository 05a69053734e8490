import { types } from "../../model/resource-types.ts";
import { chainOf, fullTypeOf } from "../../model/urn.ts";
import { reported, type StackOutcome } from "../summary/outcome.ts";
import type { StackReview } from "./stack-review.ts";

/** Assumed minutes for each kind of work. Nodes are created at the same time, and change one at a time. */
const assumed = { image: 2, newNodes: 5, reboot: 4, kubernetes: 1, removal: 2, nodeChange: 0.5, addon: 1 };

/** Returns how long `up` takes: as measured on the cluster's last upgrade, or else a rough estimate. */
export function durationOf(outcome: StackOutcome, review: StackReview): string {
  const { changes, comparison } = outcome;
  const measured = outcome[reported]?.upgrade?.duration;
  if (measured) return measured;
  const { before, after } = comparison ?? {};
  const hasNewKubernetes = before?.release && before.release.kubernetes !== after?.release?.kubernetes;
  const count = (wanted: string, matches: (urn: string) => boolean) =>
    changes.filter(({ urn, operation }) => operation === wanted && matches(urn)).length;
  const isImage = (urn: string) => chainOf(urn).slice(0, -1).includes(types.talosImage);
  const isNode = (urn: string) => fullTypeOf(urn) === types.configurationApply;
  const minutes = Math.ceil(
    assumed.image * Math.min(1, count("create", isImage)) +
      assumed.newNodes * Math.min(1, review.newNodes.length) +
      assumed.reboot * review.reboots.length +
      (assumed.newNodes + assumed.removal) * review.replaced.length +
      assumed.kubernetes * (hasNewKubernetes ? before.nodes.length : 0) +
      assumed.removal * count("delete", isNode) +
      assumed.nodeChange * count("update", isNode) +
      assumed.addon * review.addons.length,
  );
  if (minutes <= 1) return "roughly 1 minute";
  return `roughly ${minutes < 10 ? minutes : Math.round(minutes / 5) * 5} minutes`;
}
