import { messageOf } from "../../model/message.ts";
import { isRecord } from "../protocol/properties.ts";
import { type Tool, ToolFailure } from "../tools/tool.ts";
import type { World } from "../world/world.ts";
import { commit, type RouterState, save, showCommands } from "./router.ts";

/**
 * Backend for the shell functions of simulated routers: `vyos -n <host> show`, `commit <file of changes>`, `save`. The
 * lab's `ssh` calls `login <port> <user> <host key>`.
 */
export function vyosTool(world: World): Tool {
  return async ({ args, files }) => {
    const [, host = "", verb, file = ""] = args;
    if (verb === "login") return login(world, host, args.slice(3));
    const router = routersOf(world)[host];
    if (!router) throw new ToolFailure(`vyos: no router at ${host}`);
    if (verb === "show") return showCommands(router);
    if (verb === "save") {
      save(world, host, router);
      return "Saving configuration to '/config/config.boot'...\nDone\n";
    }
    if (verb !== "commit") throw new ToolFailure(`vyos: unknown command "${verb}"`);
    const changes = (files[file] ?? "").split("\n").filter(Boolean);
    const words = changes.map((line) => line.split("\t"));
    return await commit(world, host, router, words);
  };
}

export function routersOf(world: World): Record<string, RouterState> {
  return world.part("routers", () => ({}));
}

/** @throws ToolFailure with the message and the exit code of OpenSSH */
function login(world: World, host: string, [port, user, hostKey]: string[]): string {
  try {
    dial(world, { host, port: Number(port), user, hostKey, privateKey: "any" });
    return "";
  } catch (error) {
    const reason = messageOf(error);
    if (reason.startsWith("dial"))
      throw new ToolFailure(`ssh: connect to host ${host} port ${port}: No route to host`, 255);
    if (reason.includes("host key")) throw new ToolFailure("Host key verification failed.", 255);
    throw new ToolFailure(`${user}@${host}: Permission denied (publickey).`, 255);
  }
}

/**
 * Returns the address of the router.
 * @throws Error with the message of Go's SSH client if the router cannot be reached, has another key, or refuses the
 *   login
 */
export function dial(world: World, connection: unknown): string {
  const { host, port, user, hostKey, privateKey } = isRecord(connection) ? connection : {};
  const router = routersOf(world)[String(host)];
  if (!router || router.port !== port) throw new Error(`dial tcp ${host}:${port}: connect: no route to host`);
  if (hostKey !== undefined && hostKey !== router.hostKey) {
    throw new Error("ssh: handshake failed: ssh: host key mismatch");
  }
  if (user !== router.user || typeof privateKey !== "string" || privateKey === "") {
    throw new Error(
      "ssh: handshake failed: ssh: unable to authenticate, attempted methods [none publickey], no supported methods remain",
    );
  }
  return String(host);
}
