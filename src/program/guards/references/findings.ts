/** Decides whether the objects that still use something block its removal, and writes the messages. Pure functions. */
import { chartData } from "../../../addons/plan/lost-volumes.ts";
import { settingsPlace } from "../../../config/command-name.ts";
import type { Finding } from "../../../model/findings.ts";
import type { Observation } from "../../../model/observation.ts";
import { joinTruncated } from "../../../model/truncate-list.ts";
import { placeOf } from "../../../operations/observed/gitops-objects.ts";
import type { User } from "./users.ts";
import type { Withdrawal } from "./withdrawals.ts";

interface Context {
  /** Name of a downstream cluster; undefined for the stack's own. */
  cluster: string | undefined;
  allowDataLoss: readonly string[];
  /**
   * Whether `orrery recover` makes the change. Refusals then become warnings, because a recovery must not stop halfway.
   */
  isRecovery: boolean;
}

export const shownUsers = 20;

export function judge(
  withdrawal: Withdrawal,
  users: Observation<User[]>,
  { cluster, allowDataLoss, isRecovery }: Context,
): Finding[] {
  const { addon, object, rule } = withdrawal;
  const entry = chartData(addon, object, cluster);
  const isAllowed = allowDataLoss.includes(entry) || (!cluster && allowDataLoss.includes(addon));
  const step = stepOf(withdrawal, cluster);
  const override = `or accept that with \`allowDataLoss: [${entry}]\` in ${settingsPlace()}`;
  if (!users.isKnown) {
    const text = `cannot check which objects break if you ${step}: ${users.reason}; retry when the cluster answers, ${override}`;
    return isAllowed || isRecovery ? [] : [{ kind: "unknown", text }];
  }

  const groups = Map.groupBy(users.value, (user) => `${fateOf(user)} ${user.loses}`);
  return [...groups.values()].map((some): Finding => {
    const [group, loses] = [fateOf(some[0]), some[0]?.loses ?? rule.loses];
    const list = joinTruncated(some.map(titleOf).sort(), shownUsers);
    const loss = `${list} would lose ${some.length === 1 ? "its" : "their"} ${loses}`;
    if (group === "partial") return warning(`if you ${step}, only another ${loses} is left for ${list}`);
    if (group === "changing") return warning(`if you ${step}, ${loss}, unless your other edits prevent that`);
    if (isAllowed) return warning(`allowDataLoss lets you ${step}, although ${loss}`);
    if (isRecovery) return warning(`the recovery has to ${step}, although ${loss}`);
    return { kind: "refusal", text: `cannot ${step}: ${loss}; revert the edit, or first ${rule.remedy}, ${override}` };
  });
}

function fateOf({ isPartial, mayChange }: Partial<User> = {}): "partial" | "changing" | "stranded" {
  if (isPartial) return "partial";
  return mayChange ? "changing" : "stranded";
}

function warning(text: string): Finding {
  return { kind: "warning", text };
}

/** Returns the change as a verb with its object: `remove the Gateway edge/public of add-on envoy-gateway`. */
function stepOf({ addon, object, isRemoved }: Withdrawal, cluster: string | undefined): string {
  const part = object.kind === "Controller" ? "" : `the ${object.kind} ${placeOf(object)} of `;
  return `${isRemoved ? "remove" : "change"} ${part}add-on ${addon}${cluster ? ` in downstream cluster ${cluster}` : ""}`;
}

function titleOf({ object, detail }: User): string {
  return `${object.kind} ${placeOf(object)}${detail ? ` (${detail})` : ""}`;
}
