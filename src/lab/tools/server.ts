import { messageOf } from "../../model/message.ts";
import type { World } from "../world/world.ts";
import { listen } from "./listen.ts";
import { verbOf } from "./offline.js";
import { type Tool, type ToolCall, ToolFailure, type ToolResult } from "./tool.ts";

/** Duration of a request to a real node or API, with the start of its tool. */
const requestMs = 300;
/** A clock that jumps does not see the pause between two polls, so each request stands for one. */
const pollMs = 5000;

export type ToolServer = ReturnType<typeof openTools>;

/**
 * Creates the server for command-line tools. Every call is counted, can be affected by faults, and takes virtual time.
 */
export function openTools(world: World, tools: Record<string, Tool>) {
  let listener: Awaited<ReturnType<typeof listen>> | undefined;

  /** Runs a tool. Never throws. */
  async function call(name: string, request: ToolCall): Promise<ToolResult> {
    const tool = tools[name];
    if (!tool) return { stdout: "", stderr: `${name}: command not found\n`, code: 127 };
    const labCall = {
      provider: name,
      operation: verbOf(request.args) ?? "",
      token: "",
      subject: targetOf(request.args),
      args: request.args,
    };
    try {
      await world.enter(labCall);
      await world.clock.sleep(world.clock.isRunning ? requestMs : pollMs);
      const result = await tool(request);
      await world.leave(labCall);
      return typeof result === "string" ? { stdout: result, stderr: "", code: 0 } : result;
    } catch (error) {
      return { stdout: "", stderr: `${messageOf(error)}\n`, code: error instanceof ToolFailure ? error.code : 1 };
    }
  }

  return {
    call,
    /** Starts to accept commands; returns the address for `ORRERY_LAB`. @param lab the lab's folder */
    async listen(lab?: string) {
      listener = await listen(call, lab);
      return listener.address;
    },
    close: () => listener?.close(),
  };
}

/** Returns the target of a command: the node or the namespace. */
function targetOf(args: string[]): string {
  const at = args.findIndex((argument) => argument === "-n" || argument === "--nodes");
  return at < 0 ? "" : (args[at + 1] ?? "");
}
