import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { orrery } from "../../config/command-name.ts";
import { stackFilesIn } from "../../config/load.ts";
import { writeAtomically } from "../../machines/tools/write-atomically.ts";
import { UsageError } from "../command-line/arguments.ts";
import { defineCommand, exitCodes, type Option } from "../command-line/command.ts";
import { type Answers, askAtTerminal, completeAnswers, questions } from "../init/answers.ts";
import { missingIgnores, moduleManifest, requireNodeProject } from "../init/existing-project.ts";
import { renovateFiles } from "../init/renovate.ts";
import { githubWorkflows } from "../init/workflows.ts";

const answerOptions = Object.fromEntries(
  Object.entries(questions).map(([name, { description, value, suggest }]) => {
    const fallback = suggest({});
    return [
      name,
      { type: "string", value, description: fallback ? `${description} (default: ${fallback})` : description },
    ];
  }),
) as Record<keyof Answers, Option & { type: "string" }>;

export default defineCommand({
  details:
    "At a terminal, it asks for the values that you do not give as options. It never overwrites a file: in a folder with\nstack files, it only adds what is missing.",
  tools: "none",
  options: {
    name: { type: "string", value: "name", description: "name of the Pulumi project (default: that of the folder)" },
    ...answerOptions,
    ci: { type: "string", choices: ["github"], description: "also write workflows for review, deployment and drift" },
    yes: { type: "boolean", short: "y", description: "use the defaults instead of asking" },
    folder: { type: "string", value: "path", description: "folder of the project (default: the current one)" },
  },
  async run({ options: { name, ci, yes, folder: place, ...given } }) {
    const { projectFiles, stackFilesFor } = await import("../init/new-site.ts");
    const folder = resolve(place ?? ".");
    if (existsSync(folder) && !statSync(folder).isDirectory())
      throw new UsageError(`--folder ${place} is not a folder`);
    requireNodeProject(folder);
    const [existing] = existsSync(folder) ? stackFilesIn(folder) : [];
    const [unused] = Object.entries(given).find(([, value]) => value !== undefined) ?? [];
    if (existing && unused)
      throw new UsageError(`--${unused} has no effect, because ${existing} exists; edit the stack files`);
    if (name !== undefined && existsSync(join(folder, "Pulumi.yaml")))
      throw new UsageError("--name has no effect, because Pulumi.yaml exists");
    const files = projectFiles(folder, name, existing !== undefined);
    const manifest = moduleManifest(folder);
    const asks = process.stdin.isTTY && !yes;
    const answers = existing ? undefined : await (asks ? askAtTerminal(given) : completeAnswers(given));
    const workflows = ci ? githubWorkflows() : {};
    Object.assign(files, answers && stackFilesFor(answers), renovateFiles(folder), workflows);

    const lines = Object.entries(files).map(([file, text]) => {
      if (existsSync(join(folder, file))) return `kept     ${file}`;
      writeAtomically(join(folder, file), text);
      return `created  ${file}`;
    });
    lines.push(
      ...amend(folder, ".gitignore", missingIgnores(folder), "a"),
      ...amend(folder, "package.json", manifest, "w"),
    );
    if (answers) lines.push(...nextSteps(answers));
    if (ci) lines.push("", "The workflows need a runner, secrets and environments: node_modules/orrery/docs/ci.md");
    if (Object.entries(workflows).some(([file, text]) => readFileSync(join(folder, file), "utf8") !== text)) {
      lines.push(
        "The kept workflows differ from those of this version: node_modules/orrery/docs/ci.md#update-the-workflows",
      );
    }
    process.stdout.write(`${lines.join("\n")}\n`);
    return exitCodes.ok;
  },
});

/** Writes into a file instead of replacing it, so that it keeps its mode and its links. Returns a line if it has. */
function amend(folder: string, file: string, text: string | undefined, flag: "a" | "w"): string[] {
  if (!text) return [];
  const verb = existsSync(join(folder, file)) ? "changed" : "created";
  writeFileSync(join(folder, file), text, { flag });
  return [`${verb}  ${file}`];
}

function nextSteps({ cluster }: Answers): string[] {
  return [
    "",
    "Try it in the lab, a simulated data center:",
    `  ${orrery("start")}`,
    "",
    "Deploy it on your hosts (node_modules/orrery/docs/first-cluster.md describes the token and the network):",
    `  ${orrery("tokens")} | ssh root@<host> sh`,
    "  export PROXMOX_VE_ENDPOINT=https://<host>:8006 PROXMOX_VE_API_TOKEN='<user>!<token>=<secret>'",
    `  ${orrery("setup")}`,
    "  pulumi login",
    `  pulumi stack init shared && pulumi stack init ${cluster}`,
    `  ${orrery("doctor")}`,
    `  ${orrery(`up ${cluster}`)}`,
  ];
}
