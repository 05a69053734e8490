/** Uses a passphrase with a salt in any format. The Pulumi CLI handles the formats that Orrery does not support. */
import { pathToFileURL } from "node:url";
import { messageOf } from "../../model/message.ts";
import { withPrivateFolder } from "../../util/private-folder.ts";
import { decryptWithKey } from "../state/decrypt-secrets.ts";
import { type ExportedState, resourcesOf } from "../state/format.ts";
import { derivedKey, fitsKnownSalt, isKnownFormat } from "../state/passphrase.ts";
import { runCli } from "./cli.ts";

type Run = (args: string[], input?: string) => Promise<string>;

/** @throws Error if the installed CLI does not support the format of the salt either */
export function fitsSalt(passphrase: string, salt: string): Promise<boolean> {
  return isKnownFormat(salt) ? fitsKnownSalt(passphrase, salt) : cliAccepts(passphrase, salt);
}

/** Returns the first of the salts that a passphrase fits. */
export async function fittingSalt(
  passphrase: string | undefined,
  salts: Iterable<string>,
): Promise<string | undefined> {
  if (passphrase === undefined) return undefined;
  for (const salt of salts) if (await fitsSalt(passphrase, salt)) return salt;
  return undefined;
}

/**
 * Decrypts a state that is not in any backend, into the format of `pulumi stack export --show-secrets`.
 * @throws Error if the passphrase does not fit
 */
export async function decryptSaved(state: ExportedState, passphrase: string, salt: string): Promise<ExportedState> {
  if (!isKnownFormat(salt)) return decryptWithCli(state, passphrase, salt);
  return decryptWithKey(state, await derivedKey(passphrase, salt));
}

export function cliAccepts(passphrase: string, salt: string): Promise<boolean> {
  return withScratchStack(passphrase, salt, async () => true).catch((error: unknown) =>
    /incorrect passphrase/.test(messageOf(error)) ? false : Promise.reject(error),
  );
}

export function decryptWithCli(state: ExportedState, passphrase: string, salt: string): Promise<ExportedState> {
  return withScratchStack(passphrase, salt, async (run) => {
    // The URNs are those of another stack. An import drops the pending operations.
    await run(["stack", "import", "--force"], JSON.stringify(state));
    const resources = resourcesOf(JSON.parse(await run(["stack", "export", "--show-secrets"])));
    return { ...state, deployment: { ...state.deployment, resources } };
  });
}

/** Creates a stack with the salt in a temporary backend, so that the user's backend is not needed. */
function withScratchStack<T>(passphrase: string, salt: string, work: (run: Run) => Promise<T>): Promise<T> {
  return withPrivateFolder(async ({ write }, folder) => {
    await write("Pulumi.yaml", JSON.stringify({ name: "scratch", runtime: "nodejs" }));
    await write("Pulumi.scratch.yaml", JSON.stringify({ encryptionsalt: salt }));
    const env = {
      PULUMI_HOME: folder,
      PULUMI_BACKEND_URL: pathToFileURL(folder).href,
      PULUMI_CONFIG_PASSPHRASE: passphrase,
      PULUMI_CONFIG_PASSPHRASE_FILE: "",
    };
    const run: Run = (args, input) => runCli([...args, "--stack", "scratch"], folder, env, input);
    await run(["stack", "init", "--secrets-provider", "passphrase"]);
    return work(run);
  });
}
