import { randomBytes } from "node:crypto";
import { createServer } from "node:net";
import { messageOf } from "../../model/message.ts";
import { listenOnLoopback } from "../loopback.ts";
import { gather, placeFiles, type TypedCommand } from "./gather.ts";
import { isOffline, realTalosctl } from "./offline.js";
import type { ToolCall, ToolResult } from "./tool.ts";

/** A command from `client.sh`. */
interface ReceivedCommand extends TypedCommand {
  key: string;
  tool: string;
}

/**
 * Accepts commands from `client.sh` on a free local port.
 * @param run must not throw
 * @param lab the lab's folder
 * @returns value of `ORRERY_LAB` for `client.sh`: `127.0.0.1:<port>/<key>`. Callers without the key are rejected
 */
export async function listen(run: (tool: string, call: ToolCall) => Promise<ToolResult>, lab?: string) {
  const key = randomBytes(16).toString("hex");
  const server = createServer((socket) => {
    // The caller has ended and does not need a response.
    socket.on("error", () => {});
    const chunks: Buffer[] = [];
    socket.on("data", (chunk: Buffer) => {
      chunks.push(chunk);
      const received = parse(Buffer.concat(chunks).toString("utf8"));
      if (!received) return;
      socket.removeAllListeners("data");
      answer(received).then((text) => socket.end(text));
    });
  });

  async function answer(received: ReceivedCommand): Promise<string> {
    if (received.key !== key) return written({ code: 125, stdout: "", stderr: "the lab rejected the key\n" });
    if (received.tool === "talosctl" && isOffline(received.args)) {
      const real = realTalosctl({ ...process.env, ...received.env }, lab);
      return "file" in real ? `exec 0 0 ${real.file}\n` : written({ code: 127, stdout: "", stderr: real.problem });
    }
    try {
      const result = await run(received.tool, gather(received));
      placeFiles(result, received.cwd);
      return written(result);
    } catch (error) {
      return written({ code: 1, stdout: "", stderr: `${received.tool}: ${messageOf(error)}\n` });
    }
  }

  const { url, close } = await listenOnLoopback(server);
  return { address: `${new URL(url).host}/${key}`, close };
}

/**
 * Parses fields that each end with a zero byte. The first one is the number of the others. Returns undefined until all
 * of them have been received.
 */
function parse(text: string): ReceivedCommand | undefined {
  const [count, ...fields] = text.split("\0").slice(0, -1);
  if (count === undefined || fields.length < Number(count)) return undefined;
  const [key = "", tool = "", cwd = "", HOME, KUBECONFIG, TALOSCONFIG, ORRERY_TALOS_VERSION, ...args] = fields;
  return { key, tool, cwd, env: { HOME, KUBECONFIG, TALOSCONFIG, ORRERY_TALOS_VERSION }, args };
}

/**
 * Formats a response: a line with the exit code and the sizes of both outputs, followed by standard error and standard
 * output.
 */
function written({ code, stdout, stderr }: ToolResult): string {
  return `${code} ${Buffer.byteLength(stderr)} ${Buffer.byteLength(stdout)}\n${stderr}${stdout}`;
}
