/** Saves a new stack file together with its encrypted secrets. */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { stackFileName } from "../../config/index.ts";
import { writeAtomically } from "../../io/write-atomically.ts";
import { runCli } from "../cli.ts";
import type { Engine } from "../engine.ts";
import { copyStackFiles, mergeStackFile } from "../work-copy.ts";
import type { StackFile } from "./stack-file.ts";

/** The project gets the file last, so that it is complete or missing after an interruption. */
export async function writeStackFile(engine: Engine, stack: string, { text, secrets }: StackFile, lab: boolean) {
  const { folders } = engine;
  const [copy = "", file = ""] = [folders.work, folders.project].map((folder) => join(folder, stackFileName(stack)));
  // An interrupted run has created the stack, and its copy has the key of the stack's secrets.
  const earlier = [copy, `${copy}.aside`].find(existsSync);
  writeAtomically(copy, earlier ? mergeStackFile(text, readFileSync(earlier, "utf8"), false) : text, 0o600);
  rmSync(`${copy}.aside`, { force: true });
  if (!(await engine.open(stack))) await engine.create(stack);
  const { env } = await engine.environment();
  for (const [key, value] of secrets) {
    // Other users can read arguments. The CLI removes one line break from its input.
    await runCli(["config", "set", "--secret", `orrery:${key}`, "--stack", stack], folders.work, env, `${value}\n`);
  }
  if (existsSync(file)) throw new Error(`${file} was created during the import, which never overwrites a stack file`);
  // The lab keeps its secrets in the copy.
  writeAtomically(file, lab ? text : readFileSync(copy, "utf8"));
  copyStackFiles(folders, lab);
}
