/** The workspace and the stacks of the Automation API. They start the CLI less often than the SDK's own. */

import type { automation } from "@pulumi/pulumi";
import { types } from "../../model/resource-types.ts";
import { revealed } from "../../model/secret-marks.ts";
import { withTemporaryFolder } from "../../util/private-folder.ts";
import { runCli } from "../backend/cli.ts";
import { cliOverrides } from "../backend/cli-settings.ts";
import { StateFolder } from "../backend/state-folder.ts";
import { currentPassphrase } from "../backend/state-key.ts";
import type { Bag, ExportedState } from "../state/format.ts";
import { storedIn } from "../state/format.ts";
import { decryptWithPassphrase } from "../state/passphrase.ts";
import { hasSecret } from "../state/secrets.ts";

type Options = Required<Pick<automation.LocalWorkspaceOptions, "program" | "workDir" | "envVars">> &
  Pick<automation.LocalWorkspaceOptions, "secretsProvider">;

/** The CLI, by the value of `PATH`. The SDK starts it once to check its version. */
const commands = new Map<string | undefined, Promise<automation.PulumiCommand>>();

export async function openWorkspace(options: Options): Promise<automation.Workspace> {
  // Imported on demand, because many commands start no engine.
  const { automation } = await import("@pulumi/pulumi");
  (await import("../../operations/sdk-patches/inline-programs.ts")).guardInlinePrograms();
  const { PATH } = process.env;
  const command = commands.get(PATH) ?? automation.PulumiCommand.get();
  commands.set(PATH, command);
  const pulumiCommand = await command.catch((error: unknown) => {
    commands.delete(PATH);
    throw error;
  });
  const { workDir } = options;
  const envVars = { ...cliOverrides(), ...options.envVars } as Record<string, string>;
  const local = await automation.LocalWorkspace.create({ ...options, envVars, pulumiCommand });
  const own: Pick<automation.Workspace, "selectStack" | "stackOutputs"> = {
    // The stack was opened before, and every command names it.
    async selectStack() {},
    // The SDK reads the outputs twice to find out which are secret. Here, all of them count as secret.
    async stackOutputs(stack) {
      const outputs = Object.entries(await readOutputs(stack, workDir, envVars));
      return Object.fromEntries(outputs.map(([name, value]) => [name, { value, secret: true }]));
    },
  };
  return Object.assign(Object.create(local), own);
}

/**
 * Returns a stack whose operations leave no temporary files.
 * Their results have no `summary`: the SDK would start the CLI for it after each operation.
 */
export async function openStack(
  how: "select" | "create",
  name: string,
  workspace: automation.Workspace,
): Promise<automation.Stack> {
  const { automation } = await import("@pulumi/pulumi");
  const original = await automation.Stack[how](name, workspace);
  const stack: automation.Stack = Object.create(original);
  const isolated =
    <Options, Result>(operation: (options?: Options) => Promise<Result>) =>
    (options?: Options): Promise<Result> =>
      withTemporaryFolder(({ TMPDIR }) => {
        workspace.envVars.TMPDIR = TMPDIR;
        return operation.call(stack, options).finally(() => delete workspace.envVars.TMPDIR);
      });
  const own: Partial<automation.Stack> = {
    info: async () => undefined,
    preview: isolated(original.preview),
    up: isolated(original.up),
    refresh: isolated(original.refresh),
    destroy: isolated(original.destroy),
  };
  return Object.assign(stack, own);
}

/** Returns the outputs of a stack, with secrets in plain text. */
export async function readOutputs(
  stack: string,
  folder: string,
  env: Record<string, string>,
): Promise<Record<string, unknown>> {
  const state = StateFolder.find(folder, { ...process.env, ...env })?.state(stack);
  const stored = stackOutputsIn(state);
  if (stored && !hasSecret(stored)) return stored;
  const plain = stored && stackOutputsIn(await decryptWithPassphrase(state, currentPassphrase()));
  if (plain) return revealed(plain);
  return JSON.parse(
    (await runCli(["stack", "output", "--json", "--show-secrets", "--stack", stack], folder, env)) || "{}",
  );
}

function stackOutputsIn(state: ExportedState | undefined): Bag | undefined {
  return state && storedIn(state).outputsOf(types.stack);
}
