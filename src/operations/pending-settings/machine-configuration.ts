/**
 * Compares the machine configuration that a node runs with the one in Pulumi's state. Pulumi's Talos provider never
 * reads a node's configuration back, so no `up` notices a VM that was rolled back to a snapshot. The difference can be
 * deliberate, so it is only reported.
 */
import { orrery } from "../../config/command-name.ts";
import type { Deployed } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import { joinTruncated } from "../../model/truncate-list.ts";
import { changedPathsOf } from "../../talos/config/configuration-diff.ts";
import { sha256 } from "../../util/checksums.ts";
import { catchUpMark } from "../clients/kubernetes-nodes.ts";
import { versionsIn } from "../observed/configured-versions.ts";
import { storedSystem } from "../observed/running-differences.ts";
import { type NodeView, toolFor } from "./cluster-view.ts";
import type { Finding } from "./finding.ts";

const shownPaths = 5;

/**
 * Returns a finding if a node runs another configuration than the deployed one.
 * @param configurationOf returns the configuration that a node must have. @default it is read from the state
 */
export async function configurationFindings(
  stack: string,
  { node: { name }, configuration }: Pick<NodeView, "node" | "configuration">,
  state: Deployed,
  configurationOf = async (node: string) => storedConfiguration(state, node),
): Promise<Finding[]> {
  const hash = state.nodes.get(name)?.configurationHash;
  if (hash === undefined || hash === sha256(configuration)) return [];
  // Skip the node if its Kubernetes version differs, or if a rotation of credentials is unfinished. Other reports cover
  // these cases, with different advice.
  if (storedSystem(state, name)?.kubernetes !== versionsIn(configuration).kubernetes) return [];
  if (state.resources.has(types.rotation)) return [];
  const finding = { node: name, kind: "machine-configuration" } as const;
  const wanted = await configurationOf(name);
  if (!wanted) {
    // Without the deployed text, a different hash proves nothing: the formatting can differ, and a rotation of credentials
    // cannot update the hash without that text.
    const reason = "the machine configuration may differ from the deployed one, of which the state only has a hash";
    return [{ ...finding, reason, next: () => `run \`${orrery(`up ${stack}`)}\`, which compares them` }];
  }
  const paths = changedPathsOf(wanted, configuration);
  if (paths.length === 0) return [];
  const next = (nodes: readonly string[]): string => reapplyHint(stack, nodes);
  const reason = `the machine configuration differs from the deployed one in ${joinTruncated(paths, shownPaths)}, as after a VM rollback, a manual edit or a failed \`up\``;
  return [{ ...finding, reason, next }];
}

/** Returns the ways to end a difference between the running and the deployed configuration. */
export function reapplyHint(stack: string, nodes: readonly string[]): string {
  return `keep a manual edit as a patch, or run \`${toolFor("kubectl", stack)} annotate node ${nodes.join(" ")} ${catchUpMark}=true\`, then \`${orrery(`up ${stack} --refresh`)}\`, which can reboot the node`;
}

/** Returns the configuration that a node was given; undefined if it is encrypted, or after a refresh or an import. */
export function storedConfiguration(state: Deployed, node: string): string | undefined {
  const resource = state.resources.ofType(types.configurationApply).find(({ name }) => name === node);
  const text = resource?.inputs?.machineConfigurationInputWo;
  return typeof text === "string" ? text : undefined;
}
