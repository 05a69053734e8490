/** Turns the suggested edits of problems into lines that the user can paste into the stack file. */
import { catalogue } from "../../catalogue/index.ts";
import { isObject } from "../../config/is-object.ts";
import type { Edit, Problem } from "../../config/problems.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { answerLines } from "../../model/answers.ts";

/** Adds the lines to each problem that has edits. Problems with a single edit share one block, to be pasted once. */
export function withEditLines(problems: Problem[], stack: string, config: unknown): Problem[] {
  const editsOf = (problem: Problem) => problem.edits?.filter((edit) => canBePasted(edit, config)) ?? [];
  const linesOf = ({ purpose, ...answer }: Edit) => answerLines(purpose, answer, stack);
  const single = problems.map(editsOf).flatMap((edits) => (edits.length === 1 ? edits : []));
  const common = single.length > 0 ? linesOf(merged(single)) : [];
  return problems.map((problem) => {
    const edits = editsOf(problem);
    if (edits.length === 0) return problem;
    return { ...problem, editLines: edits.length === 1 ? common : edits.flatMap(linesOf) };
  });
}

/**
 * Returns false if an edit enables an add-on that has a required setting or erases disks, or would replace the user's
 * entry for it.
 */
function canBePasted({ set }: Edit, config: unknown): boolean {
  return Object.keys(set).every((path) => {
    const [, name] = /(?:^|\.)addons\.([^.]+)$/.exec(path) ?? [];
    // Never suggest enabling Ceph, because without settings it takes all data disks of the VMs.
    if (name === "rook-ceph-cluster") return false;
    const addon = catalogue().find((entry) => entry.name === name);
    return !addon || (addon.settings.safeParse({}).success && !isObject(valueAt(config, path.split("."))));
  });
}

function merged(edits: readonly Edit[]): Edit {
  const distinct = (texts: (string | undefined)[]) => [...new Set(texts.flatMap((text) => text ?? []))];
  const settings = edits.flatMap(({ set }) => Object.entries(set));
  // Drop an edit that only enables an add-on if another edit sets one of its settings, which enables it too.
  const deepest = settings.filter(([path]) => !settings.some(([other]) => other.startsWith(`${path}.`)));
  return {
    purpose: distinct(edits.map(({ purpose }) => purpose)).join(" and "),
    set: Object.fromEntries(deepest),
    note: distinct(edits.map(({ note }) => note)).join("; "),
  };
}
