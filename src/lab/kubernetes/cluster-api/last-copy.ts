/**
 * Runs the real `last-copy.sh`, which decides whether a downstream machine has data, instead of imitating its rules.
 */
import { execFileSync } from "node:child_process";
import { samplesOfFeatures } from "../../../program/charts/samples.ts";
import type { Yaml } from "../../talos/interface.ts";

/** Caches the script's output, because the controllers repeat the same check while a machine waits. */
const answers = new Map<string, string>();

/** Returns why the loop keeps a node; undefined if it is safe. @param variables of the loop's pod */
export function reasonToKeep(
  list: (type: string) => object[],
  node: string,
  leaving: readonly string[],
  variables: Record<string, string>,
): string | undefined {
  const lastCopyScript = podScript("last-copy.sh");
  const input = [...lastCopyScript.matchAll(/rows (\S+) '([^']+)'/g)]
    .flatMap(([, type = "", fields]) => list(type).map((object) => printFields(`${type},${fields}\n`, object)))
    .join("");
  const args = ["-c", `${lastCopyScript}storage() { cat; }; unsafe_nodes "$@"`, "sh", node, leaving.join(" ")];
  const key = JSON.stringify([input, node, leaving, variables]);
  const env = { ...variables, PATH: process.env.PATH };
  const text = answers.get(key) ?? execFileSync("sh", args, { input, env, encoding: "utf8" });
  answers.set(key, text);
  const line = text.split("\n").find((each) => each.startsWith(`${node},`));
  return line?.slice(node.length + 1);
}

/** Fills in a template of `kubectl --output jsonpath`. It only supports the steps that the loop uses. */
export function printFields(template: string, object: object): string {
  const children = (value: Yaml): Yaml[] => (typeof value === "object" ? Object.values(value ?? {}) : []);
  const descendants = (value: Yaml): Yaml[] => [value, ...children(value).flatMap(descendants)];
  return template.replace(/\{(.*?)\}/g, (_, path: string) => {
    let values: Yaml[] = [object];
    for (const [, type, dots, key = "*"] of path.matchAll(/\[(?:\*|.*?"(\w+)"\))\]|(\.\.?)((?:\\\.|[^.[])+)/g)) {
      values = (dots === ".." ? values.flatMap(descendants) : values)
        .flatMap((value) => (key === "*" ? children(value) : [value?.[key.replaceAll("\\", "")]]))
        .filter((value) => value !== undefined && (!type || value.type === type));
    }
    return values.map((value) => (typeof value === "object" ? JSON.stringify(value) : value)).join(" ");
  });
}

/** @throws Error if no feature has the script */
function podScript(name: string): string {
  const [script] = samplesOfFeatures().flatMap(({ scripts }) => scripts?.[name] ?? []);
  if (script === undefined) throw new Error(`no feature has the script ${name}`);
  return script;
}
