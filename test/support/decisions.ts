import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { editedYaml } from "../../cli/outdated/edit-yaml.ts";

type Choice = "fix" | "accept";

/**
 * Edits the stack files in a folder as a refusal for open decisions says.
 * @param output any text that contains such refusals
 * @param choice the answer for all decisions, or for the risk of each
 * @returns the lines that it has set
 */
export function answerDecisions(folder: string, output: string, choice: Choice | ((risk: string) => Choice)): string[] {
  const applied = new Set<string>();
  let [risk, file] = ["", ""];
  for (const line of output.split("\n").map((each) => each.trim())) {
    const [, verb, named] = /^to (fix|accept) [\w ]+, set in (Pulumi\.[\w.-]+\.yaml)/.exec(line) ?? [];
    const [, path, value] = /^([\w-]+(?:\.[\w-]+)+|[a-z]+[A-Z]\w+): (\S+|[[{"].*)$/.exec(line) ?? [];
    if (/^\d+\. /.test(line)) risk = line;
    if (!path) file = verb === (typeof choice === "string" ? choice : verb && choice(risk)) && named ? named : "";
    if (!path || !file) continue;
    const key = file === "Pulumi.shared.yaml" ? "orrery:shared" : "orrery:cluster";
    const edit = { path: ["config", key, ...path.split(".")], value: parse(value) };
    const edited = editedYaml(readFileSync(join(folder, file), "utf8"), [edit]);
    writeFileSync(join(folder, file), edited ?? assert.fail(`cannot set ${line} in ${file}`));
    applied.add(line);
  }
  assert.ok(applied.size > 0, `no open decision in: ${output}`);
  return [...applied];
}
