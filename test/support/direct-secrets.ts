/**
 * Decrypts the lab's states in this process, because the Pulumi CLI needs much longer to start than to decrypt one.
 * `deployed-labs.test.ts` compares the answers with those of the CLI, which commands in their own processes still use.
 */
import childProcess from "node:child_process";
import { readFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { promisify } from "node:util";
import { StateFolder } from "../../src/cli/backend/state-folder.ts";
import { type ExportedState, resourcesOf } from "../../src/cli/state/format.ts";
import { decryptedState } from "../../src/features/backups/cli/recovery-file/saved-secrets.ts";
import { types } from "../../src/model/resource-types.ts";
import { revealed } from "../../src/model/secret-marks.ts";

interface Options {
  cwd: string;
  env: NodeJS.ProcessEnv;
}

const request = /^pulumi stack (export|output --json) --show-secrets --stack (\S+) --non-interactive$/;

const { execFile } = childProcess;
const start = promisify(execFile);

function answerOrStart(program: string, args: string[], options: Options) {
  const [, command, stack] = request.exec([program, args].flat().join(" ")) ?? [];
  const state = stack && options.env.VAULT_SERVER_URL && StateFolder.find(options.cwd, options.env)?.state(stack);
  if (!state || !JSON.stringify(state.deployment?.secrets_providers ?? "").includes("hashivault")) {
    return start(program, args, options);
  }
  // The CLI reports a missing or a wrong key.
  const result = answer(command === "export", state, options).catch(() => start(program, args, options));
  return Object.assign(result, { child: {} });
}

async function answer(isExport: boolean, state: ExportedState, { cwd }: Options) {
  const passphrase = readFileSync(join(cwd, "../vault.key"), "utf8");
  const resources = resourcesOf(state).filter(({ type }) => isExport || type === types.stack);
  const deployment = { ...state.deployment, ...(resources.length > 0 && { resources }) };
  const opened = await decryptedState({ ...state, deployment }, { isLab: true, passphrase });
  return { stdout: JSON.stringify(isExport ? opened : revealed(resourcesOf(opened)[0]?.outputs ?? {})) };
}

childProcess.execFile = Object.assign(execFile.bind(childProcess), { [promisify.custom]: answerOrStart });
syncBuiltinESMExports();
