import { fullest, usageText } from "../../operations/etcd/advice.ts";
import type { EtcdSummary } from "../../operations/etcd/summary.ts";

/** Returns the alarms and the size of the fullest member; empty if they are unknown. */
export function etcdText(
  { alarms, members }: Pick<EtcdSummary, "alarms" | "members"> = { alarms: [], members: [] },
): string {
  const member = fullest(members);
  return member ? [...alarms.map((type) => `alarm ${type}`), usageText(member)].join(", ") : "";
}
