import { isAbsolute, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { cli } from "../../config/command-name.ts";
import { withPulumiCommands } from "../../config/program-hints.ts";
import { fleetCommand } from "../command-line/arguments.ts";
import type { FleetOutcome } from "../run/outcome.ts";

const kubectl = fileURLToPath(new URL("../../lab/bin/kubectl", import.meta.url));

export function nextSteps(outcome: FleetOutcome, folder: string): string[] {
  if (!outcome.ok) return [];
  if (outcome.verb === "preview") {
    const changed = outcome.stacks.filter(({ result }) => result === "planned").map(({ stack }) => stack);
    return changed.length > 0 ? [fleetCommand("up", changed, outcome)] : [];
  }
  if (outcome.verb === "destroy") return [];
  const waysOut = outcome.stacks.flatMap(({ conditions = [] }) => conditions.map(({ next }) => next));
  if (waysOut.length > 0) return [...new Set(waysOut)];
  const clusters = outcome.stacks.flatMap((stack) => (stack.summary?.kind === "cluster" ? [stack] : []));
  const first = clusters[0];
  if (first?.summary?.kind !== "cluster") return [];
  const preview = fleetCommand("preview", [first.stack], outcome);
  // `pulumi` does not use the lab.
  const inProgram = `change your program${outcome.lab ? "" : `, then: ${withPulumiCommands(preview, first.stack)}`}`;
  const change = first.definedByProgram ? inProgram : `change Pulumi.${first.stack}.yaml, then: ${preview}`;
  if (outcome.lab) {
    // `status` does not support --only.
    const place = { ...outcome, only: false };
    const status = outcome.verb === "status" ? [] : [fleetCommand("status", [], place)];
    // The lab's kubectl reads the data of the current checkout.
    const look =
      outcome.folder === undefined
        ? [`${shortPath(kubectl, folder)} --kubeconfig ${shortPath(first.summary.kubeconfig, folder)} get pods -A`]
        : [];
    return [change, ...look, ...status];
  }
  return [
    `${cli("kubectl")} --kubeconfig ${shortPath(first.summary.kubeconfig, folder)} get pods -A`,
    // The talosconfig names no nodes.
    `${cli("talosctl")} --talosconfig ${shortPath(first.summary.talosconfig, folder)} -n ${first.summary.nodes[0]?.addresses[0]} dashboard`,
    change,
  ];
}

export function shortPath(path: string, folder: string): string {
  const short = relative(folder, path);
  return short.startsWith("..") || isAbsolute(short) ? path : short;
}
