/** Collects a support bundle. Bundles are for broken sites, so a part that cannot be read is replaced by the reason. */
import { readFileSync } from "node:fs";
import { release } from "node:os";
import { join } from "node:path";
import { readPatchFile } from "../../config/check-file.ts";
import { checkStackFiles, clusterStacksIn, stackFileName, stackFilesIn } from "../../config/load.ts";
import { ConfigError } from "../../config/problems.ts";
import { redactor } from "../../config/redaction.ts";
import { readYaml } from "../../config/yaml-text.ts";
import { messageOf } from "../../model/message.ts";
import { sharedStack } from "../../program/names.ts";
import { projectFolder as packageFolder } from "../../setup/places.js";
import { run } from "../../util/run-tool.ts";
import {
  requireCopiedSecrets,
  secretsIn,
  secretsInConfig,
  secretsInEnvironment,
  secretsInState,
} from "../cluster-state/known-secrets.ts";
import type { RunRequest } from "../command-line/arguments.ts";
import { requireAnyCluster, withStoredCluster } from "../context/with-cluster.ts";
import { withEngine } from "../context/with-engine.ts";
import { examine } from "../doctor/examine.ts";
import { renderResults } from "../doctor/findings.ts";
import type { Terminal } from "../progress/terminal.ts";
import { projectFolder } from "../project/folders.ts";
import { runRequest } from "../run/run.ts";
import { resourcesOf, storedIn } from "../state/format.ts";
import { renderOutcome } from "../summary/outcome-text.ts";
import { clusterLogs, downstreamLogs } from "./cluster-logs.ts";
import { placesOf, shareableText } from "./stack-text.ts";

type Section = [title: string, text: string];

export interface Bundle {
  text: string;
  /** Parts that could not be read. */
  missing: string[];
}

export async function collectBundle(
  request: Pick<RunRequest, "stacks" | "lab" | "folder">,
  { options, log }: Terminal,
): Promise<Bundle> {
  const project = projectFolder(request);
  const named = request.stacks.map((name) => requireAnyCluster(project, name));
  const stacks = [sharedStack, ...new Set(named.length > 0 ? named : clusterStacksIn(project))];
  const { shared, clusters, problems } = checkStackFiles(project);
  const invalid = [...new Set(problems.flatMap(({ file }) => file ?? []))];
  const secrets = [...secretsInEnvironment(process.env), ...secretsIn({ shared, clusters })];
  const sections: Section[] = [];
  const missing: string[] = [];
  const add = async (title: string, read: () => Promise<string | Section[]>): Promise<void> => {
    log(`reading ${title}`);
    const found = await read().catch((error: unknown) => {
      missing.push(title);
      return `cannot be read: ${error instanceof ConfigError ? placesOf(error.problems) : messageOf(error)}`;
    });
    sections.push(...(typeof found === "string" ? [[title, found] satisfies Section] : found));
  };

  await add("versions", () => versions(request.lab));
  for (const file of stackFilesIn(project).filter((file) => stacks.map(stackFileName).includes(file))) {
    await add(file, async () => {
      const { content } = readYaml(readPatchFile(join(project, file)).text ?? "");
      if (content === undefined) throw new ConfigError(problems.filter((problem) => problem.file === file));
      return shareableText(content, !invalid.includes(file));
    });
  }
  await add("doctor", async () => renderResults(await examine({ ...request, stacks: [...new Set(named)] })));
  await add("status", async () => {
    const outcome = await runRequest({ ...request, verb: "status", json: false, parallel: 4 }, options);
    // A bundle is shared with others, so it has no logs of workloads.
    const clusters = outcome?.stacks.flatMap(({ summary }) =>
      summary?.kind === "cluster" ? [summary, ...summary.downstream] : [],
    );
    for (const { platform } of clusters ?? []) for (const cause of platform?.causes ?? []) delete cause.log;
    return outcome ? renderOutcome(outcome, project) : "";
  });
  for (const name of stacks) {
    await add(`stack ${name}`, () =>
      withEngine(request, { ...options, files: shared && { shared, clusters }, skipped: invalid }, async (engine) => {
        const stack = await engine.open(name);
        if (!stack) return "is not deployed";
        // Logs are only read if all secrets of their stack are known.
        const state = await stack.state.read({ showSecrets: true });
        secrets.push(...secretsInState(resourcesOf(state)));
        if (invalid.includes(stackFileName(name))) requireCopiedSecrets(engine.folders, stackFileName(name));
        secrets.push(...(await secretsInConfig(stack)));
        return (await clusterLogs(stack, storedIn(state))).map(([title, text]): Section => [`${name}/${title}`, text]);
      }),
    );
  }
  for (const [index, name] of request.stacks.entries()) {
    const stack = named[index];
    if (name === stack) continue;
    await add(`downstream cluster ${name}`, async () => {
      // Its machine configuration can contain secrets of both stacks.
      const unknown = [sharedStack, stack].find((each) => missing.includes(`stack ${each}`));
      if (unknown) throw new Error(`the secrets of stack ${unknown} are unknown, so the logs are left out`);
      const found = await withStoredCluster(
        name,
        request,
        { options, log },
        async ({ downstream, cluster }) => downstream && downstreamLogs(downstream, cluster),
      );
      secrets.push(...(found?.secrets ?? []));
      return found?.logs.map(([title, text]): Section => [`${name}/${title}`, text]) ?? "is not deployed";
    });
  }

  const redact = redactor(secrets);
  return { text: sections.map(([title, text]) => `==> ${title} <==\n${redact(text).trim()}\n`).join("\n"), missing };
}

async function versions(lab: boolean): Promise<string> {
  const { version, dependencies } = JSON.parse(readFileSync(join(packageFolder, "package.json"), "utf8"));
  return [
    ["Orrery", lab ? `${version}, in the lab` : version],
    ["Node.js", process.version],
    ["system", `${process.platform} ${release()} ${process.arch}`],
    ["Pulumi CLI", await run("pulumi", ["version"]).then(({ stdout }) => stdout.trim(), messageOf)],
    ...Object.entries(dependencies).filter(([name]) => name.includes("pulumi")),
  ]
    .map((line) => line.join(": "))
    .join("\n");
}
