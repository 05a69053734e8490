import { readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { orrery } from "../../config/command-name.ts";
import { messageOf } from "../../model/message.ts";
import { shellWord } from "../../model/shell-word.ts";
import { writeAtomically } from "../../util/write-atomically.ts";
import { describeBackend } from "../backend/missing-stack.ts";
import { UsageError } from "../command-line/arguments.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import { projectFolder } from "../project/folders.ts";
import { generator, renderPage } from "../report/page.ts";
import { forgottenLabHint } from "../run/lab-hint.ts";

export default defineCommand({
  details: `Writes index.html, which shows the clusters, hosts and address plan from \`status --json\`. The page is
self-contained and has no secrets in it. If a stack can't be read, the page shows why, and the exit code is 1.`,
  examples: [
    ["Write report/index.html", "report --to report"],
    ["Write a page about the lab", "report --to lab-report --lab"],
  ],
  options: {
    to: { type: "string", value: "folder", required: true, description: "folder for the page" },
    lab: commonOptions.lab,
    folder: commonOptions.folder,
  },
  onlyReads: () => true,
  async run({ options: { to, lab, folder } }) {
    const file = pageFile(to);
    const hint =
      !lab && forgottenLabHint(projectFolder({ folder }), orrery(`report --to ${shellWord(to)}`, { lab: true }));
    const [{ runRequest }, { openTerminal, print }] = await Promise.all([
      import("../run/run.ts"),
      import("../progress/terminal.ts"),
    ]);
    const { options, log } = openTerminal({ lab, json: false });
    const outcome = await runRequest({ verb: "status", stacks: [], lab, folder, json: true, parallel: 4 }, options);
    if (!outcome || options.stop.run.aborted) return exitCodes.failed;
    writeAtomically(file, renderPage(outcome, Date.now()));
    for (const { stack, failure } of outcome.stacks) {
      for (const { message } of failure?.causes ?? []) log(`${stack}: ${message}`);
    }
    const absent = outcome.stacks.flatMap(({ stack, result }) => (result === "absent" ? stack : []));
    if (outcome.backend) log(`not deployed: ${absent.join(", ")} (${describeBackend(outcome.backend)})`);
    if (hint && outcome.stacks.every(({ result }) => result !== "shown")) log(hint);
    await print(`\nwrote ${join(to, "index.html")}\n`);
    return outcome.ok ? exitCodes.ok : exitCodes.failed;
  },
});

/** @throws UsageError if the folder cannot be used, or has a page of another program */
function pageFile(to: string): string {
  const file = resolve(to, "index.html");
  let text = generator;
  try {
    if (statSync(to, { throwIfNoEntry: false })?.isDirectory() === false) throw new Error("it is not a folder");
    if (statSync(file, { throwIfNoEntry: false })) text = readFileSync(file, "utf8");
  } catch (error) {
    throw new UsageError(`cannot write to --to ${to}: ${messageOf(error)}`);
  }
  if (text.includes(generator)) return file;
  throw new UsageError(`${join(to, "index.html")} exists and is not a report; delete it, or use another folder`);
}
