/** Compares the stack files in Git with the deployed ones. */
import { join } from "node:path";
import { leavesOf } from "../../../../config/leaf-values.ts";
import { clusterKey, sharedKey, stackFileName } from "../../../../config/load.ts";
import { readYaml } from "../../../../config/yaml-text.ts";
import { truncateList } from "../../../../model/truncate-list.ts";
import { textIfAny } from "../recovery-file/records.ts";

/** Returns a warning if Git is ahead of a deployed stack file, or behind it. */
export function fileWarning(project: string, stack: string, deployed: string | undefined): string | undefined {
  const file = stackFileName(stack);
  const text = textIfAny(join(project, file));
  if (text === undefined) return `${file} does not exist, so only its state is restored`;
  const [own, saved] = [settingsOf(text), settingsOf(deployed ?? text)];
  const paths = Object.keys({ ...own, ...saved }).filter((path) => own[path] !== saved[path]);
  return paths.length > 0 ? `${file} differs from the deployed version in ${shortList(paths)}` : undefined;
}

/** Returns a warning if deployed secrets have never reached Git. New values would not open the restored data. */
export function secretsWarning(project: string, stack: string, deployed = ""): string | undefined {
  const file = stackFileName(stack);
  const own = configOf(textIfAny(join(project, file)) ?? deployed);
  const missing = Object.entries(configOf(deployed)).flatMap(([key, value]) =>
    "secure" in Object(value) && !(key in own) ? key : [],
  );
  if (missing.length === 0) return undefined;
  return `${file} lacks the deployed secrets ${shortList(missing)}; do not create new ones, but copy them and encryptionsalt from the deployed file`;
}

function configOf(text: string): Record<string, unknown> {
  return (readYaml(text).content as { config?: Record<string, unknown> } | undefined)?.config ?? {};
}

function settingsOf(text: string): Record<string, unknown> {
  const config = configOf(text);
  const leaves = leavesOf(config[clusterKey] ?? config[sharedKey] ?? {});
  return Object.fromEntries(leaves.map(({ path, leaf }) => [path.join("."), leaf]));
}

export function shortList(names: string[]): string {
  return truncateList(names, 6, { keep: 5, label: (more) => `and ${more}` }).join(", ");
}
