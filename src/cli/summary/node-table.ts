import Table from "cli-table3";
import { type Condition, plannedAbsence } from "../../operations/conditions/conditions.ts";
import type { ClusterSummary } from "./stack-summary.ts";

/** @param columns width of the terminal. If the table is wider, the states and versions get their own table */
export function nodeTable(
  { nodes }: ClusterSummary,
  conditions: readonly Condition[],
  columns: number = process.stdout.columns || Number.POSITIVE_INFINITY,
): string {
  const head = ["node", "role", "host", "VM ID", "addresses", "state"];
  if (nodes.some(({ versions }) => versions)) head.push("Talos", "Kubernetes");
  const rows = nodes.map(({ name, role, host, vmId, addresses, state, versions }): Record<string, string> => {
    const isMigrated = conditions.some(({ migrated }) => migrated?.includes(name));
    const absence = plannedAbsence(conditions, name);
    // A node that is off on purpose runs no version.
    const missing = absence ? "" : "unknown";
    return {
      node: name,
      role,
      host: isMigrated ? `away from ${host}` : (host ?? "bare metal"),
      "VM ID": String(vmId ?? ""),
      addresses: addresses.join("\n"),
      state: absence ?? state,
      Talos: versions?.talos ?? missing,
      Kubernetes: versions?.kubernetes ?? missing,
    };
  });
  const tableOf = (names: string[]): Table.Table => {
    const table = new Table({ head: names, style: { head: [], border: [], compact: true } });
    table.push(...rows.map((row) => names.map((name) => row[name])));
    return table;
  };
  const whole = tableOf(head);
  // The caller indents it.
  if (whole.width + 2 <= columns) return whole.toString();
  const split = head.indexOf("state");
  return [tableOf(["node", ...head.slice(split)]), tableOf(head.slice(0, split))].join("\n");
}
