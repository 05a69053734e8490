/** Lets the Pulumi CLI open what is encrypted with a salt in a format that only the CLI supports. */
import { pathToFileURL } from "node:url";
import { withPrivateFolder } from "../../machines/tools/private-folder.ts";
import { messageOf } from "../../model/message.ts";
import { runCli } from "../backend/cli.ts";
import { type ExportedState, resourcesOf } from "./format.ts";

type Run = (args: string[], input?: string) => Promise<string>;

/** @throws Error if the CLI does not support the salt either */
export function cliAccepts(passphrase: string, salt: string): Promise<boolean> {
  return withScratchStack(passphrase, salt, async () => true).catch((error: unknown) =>
    /incorrect passphrase/.test(messageOf(error)) ? false : Promise.reject(error),
  );
}

/** Returns the state as an export with `--show-secrets` has it. @throws Error if the passphrase does not fit */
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
