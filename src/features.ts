/** Lists the optional features. The core only reaches them through `featureParts`, and never imports their files. */
import { createRequire } from "node:module";

/**
 * The directories in `src/features`. A feature can only import those before it, and its steps run after theirs.
 * The list doesn't depend on the stack files, because a feature's guards must also run when a file has just dropped it.
 */
export const featureNames: readonly string[] = [
  "router",
  "backups",
  "gitops",
  "hosts",
  "import",
  "rotation",
  "downstream",
];

const require = createRequire(import.meta.url);

type Entry = Record<string, (() => unknown) | undefined>;

const loaded = new Map<string, unknown[]>();

/**
 * Returns what the features add to one step, in their order. A part is loaded when the core first asks for it, so a
 * command doesn't wait for code that it never runs. It uses `require`, because planning is synchronous.
 * @param name a key of `Feature`. Only the files that declare the members of its part call this function for it.
 */
export function featureParts<Part>(name: string): readonly Part[] {
  const load = (feature: string): unknown[] => {
    const part = (require(`./features/${feature}/feature.ts`).default as Entry)[name];
    return part ? [part()] : [];
  };
  return loaded.getOrInsertComputed(name, () => featureNames.flatMap(load)) as Part[];
}
