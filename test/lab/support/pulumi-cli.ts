import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { readStackFiles } from "../../../config/load.ts";
import { copyStackFiles } from "../../../fleet/engine/work-copy.ts";
import { openLabSession } from "../../../fleet/lab/session.ts";
import { foldersOf } from "../../../fleet/project/folders.ts";
import type { FaultRule } from "../../../lab/world/faults.ts";
import { serveLanguageHost } from "./language-host.ts";
import type { TestSite } from "./site.ts";

interface CliOptions {
  faults?: FaultRule[];
  /** Text of the user's own program. */
  entry?: string;
  /** Output after which the user presses Ctrl-C. */
  interruptAt?: RegExp;
  /** Arguments of commands that run first. */
  prepare?: string[][];
  /** Changes the environment of the lab. */
  env?: (lab: Record<string, string>) => Record<string, string | undefined>;
}

const root = join(import.meta.dirname, "..", "..", "..");

/** Runs the Pulumi CLI in the lab, with the program in its own process. */
export async function pulumiCli(
  site: TestSite,
  args: string[],
  { faults, prepare = [], env, interruptAt, entry }: CliOptions = {},
) {
  const folders = foldersOf(site.folder, true);
  copyStackFiles(folders, true);
  const { work } = folders;
  const runtime = { name: "nodejs", options: { typescript: false } };
  writeFileSync(join(work, "Pulumi.yaml"), JSON.stringify({ name: "orrery", runtime, main: "cli.js" }));
  writeFileSync(join(work, "package.json"), JSON.stringify({ type: "module" }));
  writeFileSync(
    join(work, "cli.js"),
    entry ??
      `import { program } from ${JSON.stringify(join(root, "stacks", "index.ts"))};
export default () => program({ folder: import.meta.dirname, env: process.env });`,
  );
  const session = await openLabSession(folders, readStackFiles(site.folder), { faults });
  const variables = { ...process.env, PULUMI_SKIP_UPDATE_CHECK: "1", ...env?.(session.env) };
  const host = await serveLanguageHost(join(work, "cli.js"), variables);
  try {
    for (const each of prepare) await promisify(execFile)("pulumi", each, { cwd: work, env: variables });
    const child = spawn("pulumi", [...args, "--client", host.address, "--non-interactive", "--color", "never"], {
      cwd: work,
      env: variables,
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding("utf8").on("data", (text: string) => {
        output += text;
        if (interruptAt?.test(output) && !child.killed) child.kill("SIGINT");
        if (output.includes("^C received")) host.cancel();
      });
    }
    const [code] = await once(child, "close");
    return { code: code as number, output, diagnostics: output.split("Diagnostics:")[1] ?? "" };
  } finally {
    host.close();
    await session.close();
  }
}
