import { readFile } from "node:fs/promises";
import { observe } from "../../model/observation.ts";
import { changedPathsOf } from "../../talos/config/configuration-diff.ts";
import { sha256 } from "../../util/checksums.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { NodeAddress } from "../clients/talosctl.ts";
import { type ExpectedSystem, systemDifference } from "../observed/running-differences.ts";
import { observeRunning } from "../observed/running-system.ts";

/**
 * A node with the configuration that Pulumi last applied. After a refresh or an import, `configuration` is empty, and
 * the state only has its hash.
 */
type AppliedNode = NodeAddress & { configuration: string; hash?: string; system?: ExpectedSystem };

/** A way in which a node differs from what it was given. */
export type ManualChange = { node: string } & (
  | { kind: "unreadable" | "older-system" | "other-system"; text: string }
  | { kind: "other-hash" }
  | { kind: "configuration"; paths: string[] }
);

/**
 * Compares the Talos image and the machine configuration that each node runs with what Pulumi last applied. The Talos
 * provider never reads them back, so a refresh does not find these changes. Changed settings are returned as paths,
 * without their values.
 * @param talosconfig path of the file
 */
export async function manualChanges(nodes: AppliedNode[], talos: string, talosconfig: string): Promise<ManualChange[]> {
  const live = new LiveCluster({ name: "", talos, nodes: [], talosconfig: () => readFile(talosconfig, "utf8") });
  const talosctl = await observe(() => live.talosctl());
  if (!talosctl.isKnown) return nodes.map(({ name }) => ({ node: name, kind: "unreadable", text: talosctl.reason }));
  const answers = await observeRunning(nodes, talosctl.value);
  return nodes.flatMap(({ name: node, configuration, hash, system }): ManualChange[] => {
    const answer = answers.get(node);
    if (!answer?.isKnown) return [{ node, kind: "unreadable", text: String(answer?.reason) }];
    const found: ManualChange[] = [];
    const difference = system && systemDifference(answer.value, system);
    if (difference)
      found.push({ node, kind: difference.isBehind ? "older-system" : "other-system", text: difference.text });
    const running = answer.value.configuration();
    if (!configuration && sha256(running) !== hash) found.push({ node, kind: "other-hash" });
    const paths = configuration ? changedPathsOf(configuration, running) : [];
    if (paths.length > 0) found.push({ node, kind: "configuration", paths });
    return found;
  });
}
