/**
 * Compares the machine configuration that a node runs with the one in the state. The provider never reads it back, so no
 * `up` notices a VM that was rolled back to a snapshot. The difference can be deliberate, so it is only reported.
 */
import { orrery } from "../../config/command-name.ts";
import { changedPathsOf } from "../../machines/config/configuration-diff.ts";
import { sha256 } from "../../machines/tools/checksums.ts";
import type { Deployed } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import { joinTruncated } from "../../model/truncate-list.ts";
import { catchUpMark } from "../clients/kubernetes-nodes.ts";
import { versionsIn } from "../observed/configured-versions.ts";
import { storedSystem } from "../observed/running-differences.ts";
import { type NodeView, toolFor } from "./cluster-view.ts";
import type { Finding } from "./finding.ts";

const shownPaths = 5;

export function configurationFindings(
  stack: string,
  { node: { name }, configuration }: Pick<NodeView, "node" | "configuration">,
  state: Deployed,
): Finding[] {
  const hash = state.nodes.get(name)?.configurationHash;
  if (hash === undefined || hash === sha256(configuration)) return [];
  // An unfinished upgrade and another version of Kubernetes have their own reports, with other steps.
  if (storedSystem(state, name)?.kubernetes !== versionsIn(configuration).kubernetes) return [];
  // The text is encrypted during `up`, and gone after a refresh.
  const stored = state.resources?.().find((each) => each.type === types.configurationApply && each.name === name)
    ?.inputs?.machineConfigurationInputWo;
  const paths = typeof stored === "string" && stored ? changedPathsOf(stored, configuration) : undefined;
  if (paths?.length === 0) return [];
  const where = paths ? ` in ${joinTruncated(paths, shownPaths)}` : "";
  const next = (nodes: readonly string[]): string =>
    `keep a manual edit as a patch, or run \`${toolFor("kubectl", stack)} annotate node ${nodes.join(" ")} ${catchUpMark}=true\`, then \`${orrery(`up ${stack} --refresh`)}\`, which can reboot the node`;
  const reason = `the machine configuration differs from the deployed one${where}, as after a VM rollback or a manual edit`;
  return [{ node: name, kind: "machine-configuration", reason, next }];
}
