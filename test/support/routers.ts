/** Router steps as a state has them, and a simulated router without the engine. */
import { readFileSync } from "node:fs";
import { delimiter, resolve } from "node:path";
import type { RouterConfig } from "../../src/config/index.ts";
import { planIn, type StoredRouter } from "../../src/features/router/resources/router-record.ts";
import { applyCommand, removeCommand, routerScript } from "../../src/features/router/resources/router-script.ts";
import type { VyosPlan } from "../../src/features/router/resources/router-vyos.ts";
import { openCommand } from "../../src/lab/command/index.ts";
import type { ResourceType } from "../../src/lab/protocol/provider.ts";
import { openTools } from "../../src/lab/tools/server.ts";
import { commit, factoryRouter, showCommands } from "../../src/lab/vyos/router.ts";
import { routersOf, vyosTool } from "../../src/lab/vyos/tool.ts";
import { emptyWorld } from "../../src/lab/world/store.ts";
import { World } from "../../src/lab/world/world.ts";
import { types } from "../../src/model/resource-types.ts";
import { StoredResources } from "../../src/model/stored-resources.ts";
import { urnOf } from "../../src/model/urn.ts";

const access = { host: "10.0.0.1", port: 22, user: "vyos", hostKey: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHk" };
const connection = { ...access, privateKey: "key" };
const urn = urnOf({ project: "orrery", stack: "x" }, [types.network, types.remoteCommand], "x-router");

export const routerConfig: RouterConfig = { ...access, version: "1.4", interface: "eth1" };

/** Returns the script that version 1.7 has stored for a plan. */
export function earlierScript(plan: Omit<VyosPlan, "notes">): string {
  const lines = (["own", "need", "prefer", "set"] as const).flatMap((verb) =>
    plan[verb].map((line) => `${verb} ${line}`),
  );
  const script = readFileSync(resolve(import.meta.dirname, "router-script-1.7.txt"), "utf8");
  return script.replace("@PLAN@", () => lines.join("\n"));
}

/** Returns the script that version 1.8 has stored for a plan. */
export function scriptOf18(plan: Omit<VyosPlan, "notes">): string {
  const [lines = ""] = /(?<=<<'PLAN'\n).*?(?=\nPLAN\n)/s.exec(routerScript(plan)) ?? [];
  return readFileSync(resolve(import.meta.dirname, "router-script-1.8.txt"), "utf8").replace("@PLAN@", () => lines);
}

export function storedRouter(script: string): StoredRouter {
  return { urn, connection, script, plan: planIn(script) };
}

function inputsOf(stdin: string) {
  return { connection, create: applyCommand, delete: removeCommand, stdin, addPreviousOutputInEnv: false };
}

export function routerState(script: string): StoredResources {
  return StoredResources.of([{ urn, type: types.remoteCommand, outputs: inputsOf(script) }]);
}

/** Gives each test of a suite a new router, which the lab's `ssh` and its provider reach. */
export function simulatedRouter() {
  const world = new World(emptyWorld(), () => {});
  const context = { urn, timeoutSeconds: 0 };
  const router = () => routersOf(world)[access.host] as ReturnType<typeof factoryRouter>;
  let command: ResourceType;
  let close: () => void;
  before(async () => {
    const { PATH, ORRERY_LAB } = process.env;
    const tools = openTools(world, { vyos: vyosTool(world) });
    process.env.ORRERY_LAB = await tools.listen();
    process.env.PATH = [resolve(import.meta.dirname, "../../src/lab/bin"), PATH].join(delimiter);
    const lab = openCommand(world, process.env);
    command = lab.provider.resources[types.remoteCommand] as ResourceType;
    close = () => {
      lab.close();
      tools.close();
      Object.assign(process.env, { PATH, ORRERY_LAB });
      if (ORRERY_LAB === undefined) delete process.env.ORRERY_LAB;
    };
  });
  after(() => close());
  beforeEach(() => {
    routersOf(world)[access.host] = factoryRouter({ ...access, version: "1.4" }, 4_200_001_000);
  });
  return {
    router,
    lines: (): string[] => showCommands(router()).match(/(?<=^set ).*/gm) ?? [],
    /** Commits commands as an administrator. */
    async edit(...commands: string[]): Promise<void> {
      const words = commands.map((line) => line.replaceAll("'", "").split(" "));
      const output = await commit(world, access.host, router(), words);
      if (output !== "") throw new Error(output);
    },
    apply: async (script: string) => String((await command.create(inputsOf(script), context)).outputs.stdout),
    remove: (script: string) => command.delete("id", inputsOf(script), inputsOf(script), context),
  };
}
