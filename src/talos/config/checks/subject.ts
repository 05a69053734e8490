/** Input and result of the checks of a generated configuration. */

import type { Release } from "../../../config/index.ts";
import { joinPath, type Problem, pathOf } from "../../../config/problems.ts";
import type { AddressPlan, NodePlan } from "../../../model/facts.ts";
import { foldedPatch, pathIn } from "../forms/fold.ts";
import { documentId, isDeletion, type PlacedPatch, type Plain, settingAt } from "../patches/stack-patches.ts";

/** The configuration of a node, or of all nodes with one role in a downstream cluster. */
export interface Subject {
  role: NodePlan["role"];
  /** Undefined in a downstream cluster, whose machines Cluster API creates. */
  node?: NodePlan;
  /** All nodes of the cluster; empty if Cluster API creates them. */
  nodes: readonly NodePlan[];
  addresses: AddressPlan;
  release: Release;
  /** All patches in order, as they were written. */
  patches: readonly PlacedPatch[];
  /** Documents of the generated configuration, with settings moved to their v1alpha1 keys where such keys exist. */
  documents: readonly Plain[];
  /** The document without a kind. */
  main: Plain;
}

export interface MachineConfigProblem extends Problem {
  /**
   * True if it is only a warning, because the configuration can work with something that Orrery cannot see. @default
   * false
   */
  isWarning?: true;
  /** Key in `acceptRisks`, if the user must fix this warning or accept it there. @default an ordinary warning */
  risk?: string;
  /** Whether correcting the stack file only helps nodes that are created afterwards. @default false */
  needsNewNodes?: true;
}

export type Check = (subject: Subject) => MachineConfigProblem[];

/**
 * Returns a finding at the last patch of the stack file that sets a key; none if no patch sets it.
 * @param document ID of the document. @default the main document
 */
export function findingAt(
  { patches }: Pick<Subject, "patches">,
  key: string | readonly PropertyKey[],
  finding: Omit<MachineConfigProblem, "path">,
  document = "",
): MachineConfigProblem[] {
  const keys = typeof key === "string" ? key.split(".") : key;
  const patch = patches.findLast(({ path, content }) => {
    const read = document === "" ? foldedPatch(content).older : content;
    const value = settingAt(read, keys);
    return path !== undefined && documentId(read) === document && value !== undefined && !isDeletion(value);
  });
  if (patch?.path === undefined) return [];
  const inner = document === "" ? pathIn(patch.content, pathOf(keys)) : pathOf(keys);
  return [{ path: patch.isDerived ? patch.path : joinPath(patch.path, inner), ...finding }];
}

/** Returns whether Orrery or an add-on sets a key of the main document. */
export function isSetByOrrery({ patches }: Subject, key: string | readonly PropertyKey[]): boolean {
  return patches.some(({ path, content }) => path === undefined && settingAt(content, key) !== undefined);
}

/** Returns the keys and values of an object; none for other values. */
export function entriesAt(content: unknown, path: string): [string, unknown][] {
  const value = settingAt(content, path);
  return typeof value === "object" && value !== null ? Object.entries(value) : [];
}
