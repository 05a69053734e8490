import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { editedYaml } from "../../src/cli/outdated/edit-yaml.ts";

/** Applies the first edit of the shared stack file that a hint names: `set releases.stable.defaults to v1.5`. */
export function followEdit(folder: string, hint: string): void {
  const [, path, value] =
    /set (releases\.\S+) to "?([^\s",]+)"? in Pulumi\.shared\.yaml/.exec(hint) ?? assert.fail(hint);
  const file = join(folder, "Pulumi.shared.yaml");
  const edit = { path: ["config", "orrery:shared", ...path.split(".")], value };
  writeFileSync(file, editedYaml(readFileSync(file, "utf8"), [edit]));
}
