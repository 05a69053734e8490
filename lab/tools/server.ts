import { messageOf } from "../../facts/message.ts";
import type { World } from "../world/world.ts";
import { listen } from "./listen.ts";
import { verbOf } from "./offline.js";
import { type Tool, type ToolCall, ToolFailure, type ToolResult } from "./tool.ts";

/** Virtual time for a request to a running node or API. */
const callMs = 5000;

/**
 * Real time in which a program makes its next call, in milliseconds. Virtual time waits for it, so that parallel work
 * does not take as long as the sum of its calls. @default virtual time does not wait, which is faster
 */
const nextCallMs = () => Number(process.env.ORRERY_LAB_NEXT_CALL_MS ?? 0);

export type ToolServer = ReturnType<typeof openTools>;

/**
 * Creates the server for command-line tools. Every call is counted, can be affected by faults, and takes virtual time.
 */
export function openTools(world: World, tools: Record<string, Tool>) {
  const expected = new Set<() => void>();
  let listener: Awaited<ReturnType<typeof listen>> | undefined;

  function expectCall(): void {
    const withinMs = nextCallMs();
    if (withinMs === 0) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    expected.add(resolve);
    setTimeout(resolve, withinMs).unref();
    void world.clock.hold(promise).then(() => expected.delete(resolve));
  }

  /** Runs a tool. Never throws. */
  async function call(name: string, request: ToolCall): Promise<ToolResult> {
    const tool = tools[name];
    if (!tool) return { stdout: "", stderr: `${name}: command not found\n`, code: 127 };
    // Calls that a program starts together arrive one after another, and must still take their virtual time together.
    if (nextCallMs() > 0) void world.clock.hold(new Promise((resolve) => setTimeout(resolve, nextCallMs() / 2)));
    const [arrived] = expected;
    if (arrived) {
      expected.delete(arrived);
      arrived();
    }
    const labCall = {
      provider: name,
      operation: verbOf(request.args) ?? "",
      token: "",
      subject: targetOf(request.args),
    };
    try {
      await world.enter(labCall);
      await world.clock.sleep(callMs);
      const result = await tool(request);
      await world.leave(labCall);
      return typeof result === "string" ? { stdout: result, stderr: "", code: 0 } : result;
    } catch (error) {
      return { stdout: "", stderr: `${messageOf(error)}\n`, code: error instanceof ToolFailure ? error.code : 1 };
    } finally {
      expectCall();
    }
  }

  return {
    call,
    /** Starts to accept commands; returns the address for `ORRERY_LAB`. */
    async listen() {
      listener = await listen(call);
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
