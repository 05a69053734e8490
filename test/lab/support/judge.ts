import assert from "node:assert/strict";
import type { Change } from "../../../src/cli/progress/tracker.ts";
import type { StackOutcome } from "../../../src/cli/summary/outcome.ts";
import type { WorldRecord } from "../../../src/lab/world/state.ts";

/** Returns the resources with one type of change: `VmLegacy lunawk04`, sorted. */
export function changed(outcome: StackOutcome | undefined, operation: Change["operation"]): string[] {
  assert.ok(outcome);
  return outcome.changes
    .filter((change) => change.operation === operation)
    .map(({ urn }) => `${urn.split("::")[2]?.split(":").at(-1)} ${urn.split("::").at(-1)}`)
    .sort();
}

/** Asserts that etcd always had a quorum, and returns the lowest number of running members. */
export function fewestMembers(records: WorldRecord[]): number {
  let fewest = Number.POSITIVE_INFINITY;
  for (const { details } of records.filter(({ kind }) => kind === "etcd.quorum")) {
    assert.equal(details?.quorum, true, JSON.stringify(details));
    fewest = Math.min(fewest, details?.running as number);
  }
  return fewest;
}

/** Returns the lowest number of ready Kubernetes API servers. */
export function fewestApiServers(records: WorldRecord[]): number {
  return Math.min(
    ...records.filter(({ kind }) => kind === "kubernetes.api").map(({ details }) => Number(details?.servers)),
  );
}

/** Asserts that a node was only rebooted after the previous one was running again, and returns their order. */
export function rebootOrder(records: WorldRecord[]): string[] {
  const order: string[] = [];
  let down: string | undefined;
  for (const { kind, subject } of records) {
    if (kind === "node.reboot") {
      assert.equal(down, undefined, `${subject} rebooted while ${down} was down`);
      down = subject;
      order.push(subject);
    }
    if (kind === "node.ready" && subject === down) down = undefined;
  }
  assert.equal(down, undefined, `${down} did not become ready`);
  return order;
}
