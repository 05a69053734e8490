import { randomBytes } from "node:crypto";
import { delimiter } from "node:path";
import { fileURLToPath } from "node:url";
import { changedKeys, isRecord, type Properties, unknown } from "../protocol/properties.ts";
import type { CallContext, LabProvider, ResourceType } from "../protocol/provider.ts";
import { checkInputs, unsupported } from "../schema/check-inputs.ts";
import { dial } from "../vyos/tool.ts";
import type { World } from "../world/world.ts";
import { type CommandRunner, commandRunner } from "./runner.ts";

/** Inputs of the real provider that the lab does not simulate. */
const others = ["archivePaths", "assetPaths"];

/** First folder on the PATH of simulated routers. */
const routerTools = fileURLToPath(new URL("../vyos/bin", import.meta.url));

/**
 * Opens the `command` provider, version 1.2.1. It runs real commands.
 * @param env environment variables of the commands, with the lab's tools first on their PATH
 */
export function openCommand(world: World, env: NodeJS.ProcessEnv) {
  const { run, close } = commandRunner(env);
  const provider: LabProvider = {
    name: "command",
    version: "1.2.1",
    resources: {
      "command:local:Command": localCommand(world, "command:local:Command", run),
      "command:remote:Command": remoteCommand(world, "command:remote:Command", run, env.PATH),
    },
    functions: {},
  };
  return { provider, close };
}

/**
 * A command of version 1.2.1: changed inputs run `update`, or `create` if there is none; changed triggers replace the
 * resource; a failed update keeps the old state. Source: pulumi/pulumi-command, provider/pkg/provider/local.
 */
function localCommand(world: World, token: string, run: CommandRunner["run"]): ResourceType {
  /** Runs a script; returns the output of the previous run if there is none. */
  async function outputOf(verb: string, command: unknown, inputs: Properties, olds: Properties, context: CallContext) {
    if (typeof command !== "string") return { stdout: olds.stdout ?? "", stderr: olds.stderr ?? "" };
    world.record(`command.${verb}`, nameOf(context));
    const previous = inputs.addPreviousOutputInEnv === false ? {} : olds;
    const environment = {
      ...inputs.environment,
      ...(previous.stdout && { PULUMI_COMMAND_STDOUT: previous.stdout }),
      ...(previous.stderr && { PULUMI_COMMAND_STDERR: previous.stderr }),
    };
    return run(command, { ...inputs, environment }, context.timeoutSeconds);
  }
  return {
    check(inputs) {
      return { inputs, failures: [...checkInputs(token, inputs), ...unsupported(inputs, others)] };
    },
    diff(_id, oldInputs, _oldOutputs, news) {
      const changed = changedKeys(oldInputs, news);
      return { changed, replaces: changed.filter((key) => key === "triggers") };
    },
    previewCreate: (inputs) => ({ ...inputs, stdout: unknown, stderr: unknown }),
    async create(inputs, context) {
      const output = await outputOf("create", inputs.create, inputs, {}, context);
      return { id: `${nameOf(context)}${randomBytes(4).toString("hex")}`, outputs: { ...inputs, ...output } };
    },
    read: async (id, inputs, outputs) => ({ id, inputs, outputs }),
    async update(_id, _oldInputs, oldOutputs, news, context) {
      return { ...news, ...(await outputOf("update", news.update ?? news.create, news, oldOutputs, context)) };
    },
    async delete(_id, _inputs, outputs, context) {
      await outputOf("delete", outputs.delete, outputs, outputs, context);
    },
  };
}

function nameOf({ urn }: CallContext): string {
  return urn.split("::").at(-1) ?? "";
}

/**
 * A command over SSH on a simulated router; the connection is secret. Source: pulumi/pulumi-command,
 * provider/pkg/provider/remote.
 * @param run runs commands on this machine
 * @param path of this machine
 */
function remoteCommand(world: World, token: string, run: CommandRunner["run"], path = ""): ResourceType {
  const type = localCommand(world, token, async (command, inputs, timeoutSeconds) => {
    const PATH = `${routerTools}${delimiter}${path}`;
    const environment = { PATH, ...inputs.environment, ORRERY_ROUTER: dial(world, inputs.connection) };
    try {
      return await run(command, { ...inputs, environment }, timeoutSeconds);
    } catch (error) {
      throw new Error((error as Error).message.replace(/^exit status (\d+)/, "Process exited with status $1"));
    }
  });
  return {
    ...type,
    secretOutputs: ["connection"],
    check(inputs) {
      if (!isRecord(inputs.connection)) return type.check(inputs);
      const defaults = { dialErrorLimit: 10, perDialTimeout: 15, port: 22, user: "root" };
      return type.check({ ...inputs, connection: { ...defaults, ...inputs.connection } });
    },
  };
}
