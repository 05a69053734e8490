import { backupSecretDescription, backupSecretKey } from "../../addons/backup-store.ts";
import { printable } from "../../config/printable.ts";
import { sharedStack } from "../../program/names.ts";
import { select } from "../cluster-state/stack-selection.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import { withEngine } from "../context/with-engine.ts";
import { print } from "../progress/terminal.ts";
import { foldersOf, projectFolder } from "../project/folders.ts";
import { invalidFiles, warnOfIgnored } from "../project/own-files.ts";
import { askSecret } from "../secrets/ask.ts";
import { completeSecrets, completeShared, type SecretResult } from "../secrets/complete.ts";
import { storeOf } from "../secrets/store.ts";

export default defineCommand({
  names: "[stacks...]",
  details: `Stores any missing secrets in the stack files, encrypted. It generates the random ones, unless the cluster
already has a value, and prompts you for the others. Without a terminal, it lists them instead. It never changes a
secret that is already set. The exit code is 1 if a secret is still missing.`,
  examples: [
    ["Set the missing secrets of all stacks", "secrets"],
    ["Set luna's missing secrets after you enable an add-on", "secrets luna"],
  ],
  options: { json: commonOptions.json, folder: commonOptions.folder },
  readsProgram: true,
  async run({ names, options: { json, folder } }) {
    const request = { folder, lab: false };
    // Like `status`, it accepts missing secrets and credentials.
    const { files, stacks, plans, skipped, ignored } = select(projectFolder(request), {
      verb: "status",
      stacks: names,
      lab: false,
      purpose: names.length > 0 ? "read" : undefined,
    });
    warnOfIgnored(ignored);
    for (const reason of skipped) process.stderr.write(`warning: ${reason}\n`);
    const ask = process.stdin.isTTY && process.stderr.isTTY && !json ? askSecret : async () => "";
    const secrets: (SecretResult & { stack: string })[] = [];
    const report = async (stack: string, secret: SecretResult): Promise<void> => {
      secrets.push({ stack, ...secret });
      const { result, key, note, fix } = secret;
      const lines = [
        `${result.padEnd(8)} ${stack} ${key}${note ? `: ${note}` : ""}`,
        ...(fix ? [`  fix: ${fix}`] : []),
      ];
      if (!json) await print(`${lines.map(printable).join("\n")}\n`);
    };
    const ofSite = new Map<string, string | undefined>();
    // Clusters of a user's own program have no plan.
    if (files.shared.backup && stacks.includes(sharedStack))
      ofSite.set(`orrery:${backupSecretKey}`, backupSecretDescription);
    await withEngine(
      request,
      { skipped: invalidFiles(foldersOf(projectFolder(request), false), ignored) },
      async (engine) => {
        for (const [stack, plan] of Object.entries(plans)) {
          const results = completeSecrets(plan, storeOf(engine, stack, plan), ask, (key, note) =>
            ofSite.set(key, note),
          );
          for await (const secret of results) await report(stack, secret);
        }
        for (const [key, note] of ofSite) {
          await report(sharedStack, await completeShared({ key, note }, storeOf(engine, sharedStack), ask));
        }
      },
    );
    const missing = secrets.filter(({ result }) => result === "missing").length;
    const ok = missing === 0;
    const summary = ok ? "no secret is missing" : `missing secrets: ${missing}`;
    await print(`${json ? JSON.stringify({ verb: "secrets", ok, secrets }, undefined, 2) : summary}\n`);
    return ok ? exitCodes.ok : exitCodes.failed;
  },
});
