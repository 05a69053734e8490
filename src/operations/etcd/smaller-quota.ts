import { orrery } from "../../config/command-name.ts";
import { hintedStack } from "../../config/hint-context.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { sizeText } from "../clients/etcd-status.ts";
import type { Talosctl } from "../clients/talosctl.ts";
import { fits, quotaIn, quotaSetting, statusOf } from "./members.ts";

/** Returns why a control plane must not get a smaller quota: one full member stops the writes of all. */
export async function smallerQuotaProblem(
  node: GateNode,
  running: string,
  next: string,
  talosctl: Talosctl,
): Promise<string | undefined> {
  if (node.role === "worker") return undefined;
  const [currentBytes, quotaBytes] = [quotaIn(running), quotaIn(next)];
  if (quotaBytes >= currentBytes) return undefined;
  const status = await statusOf(node, talosctl);
  if (!status) {
    return (
      `its etcd member does not respond, so it is unknown whether the database fits a quota of ${sizeText(quotaBytes)}; ` +
      `keep ${quotaSetting} at "${Number.isFinite(currentBytes) ? currentBytes : -1}" until it responds`
    );
  }
  if (fits(status.sizeBytes, quotaBytes)) return undefined;
  const defragment = `, or first run \`${orrery(`defragment ${hintedStack()}`)}\``;
  return (
    `its etcd database is ${sizeText(status.sizeBytes)}, so a quota of ${sizeText(quotaBytes)} would raise the NOSPACE alarm; ` +
    `set ${quotaSetting} to more bytes${fits(status.usedBytes, quotaBytes) ? defragment : ""}`
  );
}
