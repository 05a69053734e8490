/** Generates a node's configuration, and finds the patch of the stack file for each error of Talos. */
import { firstProblems } from "../../config/limits.ts";
import { joinPath, type Problem } from "../../config/problems.ts";
import type { PlacedPatch } from "./patches/stack-patches.ts";
import { type Refusal, refusalsIn } from "./talosctl-errors.ts";
import { type Generation, generate, generateAsWritten, patchText } from "./talosctl-generate.ts";

interface Validated {
  /** Configuration without the rejected patches; undefined without `talosctl`. */
  text?: string;
  problems: Problem[];
  /** Whether no suitable `talosctl` is installed, or it has not finished. @default false */
  isSkipped?: boolean;
  /** Why an installed `talosctl` has not finished. @default none */
  failure?: string;
}

/**
 * Returns Talos' problems for the patches of a node. Valid patches are applied once; each error costs a binary search.
 * @param merge returns the patches that Talos gets for a list
 */
export function validate(
  generation: Generation,
  patches: readonly PlacedPatch[],
  merge: (patches: readonly PlacedPatch[]) => readonly PlacedPatch[],
): Validated {
  const problems: Problem[] = [];
  let suspects = patches.filter(({ path }) => path !== undefined);
  /** Generates the configuration with Orrery's patches and the first `count` of the user's remaining patches. */
  const attempt = (count: number) => {
    const chosen = new Set(suspects.slice(0, count));
    const list = patches.filter((patch) => patch.path === undefined || chosen.has(patch));
    const contents = merge(list).map(({ content }) => content);
    return generate(generation, contents);
  };
  for (;;) {
    const { text, error, failure, isUnchecked = text === undefined } = attempt(suspects.length);
    if (error === undefined) return { text, problems, isSkipped: isUnchecked, ...(failure && { failure }) };
    // A patch can be incomplete until a later one is applied, so only the reasons of the whole list count.
    const reasons = new Set(reasonsIn(error));
    let [low, high] = [0, suspects.length];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (reasonsIn(attempt(middle).error).some((reason) => reasons.has(reason))) high = middle;
      else low = middle + 1;
    }
    const culprit = suspects[high - 1];
    // No patch of the user causes the error. Orrery's own patches only fail for settings that other checks report.
    if (!culprit) return { problems };
    // Syntax errors contain keys and line numbers, so the patch is applied again on its own, as the user wrote it.
    const { error: alone = "" } = generateAsWritten(generation, [culprit.content]);
    const own = /error parsing config/.test(alone) ? alone : (attempt(high).error ?? "");
    const refusals = refusalsIn(own, patchText(culprit.content));
    const found = refusals.map((refusal) => problemOf(culprit, refusal, generation.role));
    problems.push(...firstProblems(found, culprit.path));
    suspects = suspects.filter((patch) => patch !== culprit);
  }
}

function reasonsIn(error = ""): string[] {
  // The stack trace of a crash differs between runs.
  if (/^panic:/m.test(error)) return ["panic"];
  const lines = error.split("\n").map((line) => line.trim());
  const listed = lines.filter((line) => line.startsWith("* ") && !/errors? occurred/.test(line));
  return listed.length > 0 ? listed : [error].filter(Boolean);
}

const selectorExamples = 'for example !system_disk, disk.size > 100u * GB, or disk.serial == "S64DNX0R"';

function problemOf({ path = "", isDerived }: PlacedPatch, refusal: Refusal, role: Generation["role"]): Problem {
  const message = `Talos rejects it: ${refusal.message}`;
  if (isDerived && refusal.message.startsWith("disk selector")) {
    return { path: `${path}.diskMatch`, message, hint: selectorExamples };
  }
  const isOfControlPlanes =
    /control ?plane/.test(refusal.message) ||
    /^cluster\.(apiServer|controllerManager|scheduler|etcd)/.test(refusal.absent ?? "");
  const isMisplaced = role === "worker" && path.startsWith("machine.patches") && isOfControlPlanes;
  const ofEncryption = /key slot|encryption.* both/i.test(message)
    ? "set either machine.diskEncryption or a patch"
    : undefined;
  const ofForms = /v1alpha1 config|legacy kubelet/.test(message)
    ? "one setting of this component only exists as an older key, and another only in a document; remove one of them"
    : undefined;
  const hint = isMisplaced ? "move it to machine.controlPlanePatches" : (refusal.hint ?? ofEncryption ?? ofForms);
  return { path: isDerived ? path : joinPath(path, refusal.path), message, hint };
}
