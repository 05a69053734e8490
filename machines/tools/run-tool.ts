/** Runs `talosctl` and `kubectl` without a shell, without secrets in the arguments, and with a timeout. */
import { AsyncLocalStorage } from "node:async_hooks";
import { spawn } from "node:child_process";

export interface ToolResult {
  code: number;
  stdout: string;
  stderr: string;
}

/** A tool that could not be started, or that failed unexpectedly. */
export class ToolError extends Error {
  readonly answer?: ToolResult;

  constructor(message: string, answer?: ToolResult) {
    super(message);
    this.name = "ToolError";
    this.answer = answer;
  }

  /** Error output of the tool; empty if it could not be started. */
  get stderr(): string {
    return this.answer?.stderr ?? "";
  }
}

export interface RunOptions {
  /** @default 60 */
  timeoutSeconds?: number;
  /** Terminates the program early. @default the signal of {@link stoppedBy} */
  signal?: AbortSignal;
  /** Working directory. @default that of this process */
  cwd?: string;
}

const signals = new AsyncLocalStorage<AbortSignal>();

/** Runs `work`. Terminates the programs that it starts when the signal aborts. */
export function stoppedBy<T>(signal: AbortSignal, work: () => T): T {
  return signals.run(signal, work);
}

/** Throws the abort reason if the signal of the enclosing {@link stoppedBy} is aborted. */
export function throwIfStopped(): void {
  signals.getStore()?.throwIfAborted();
}

/** Credentials that the tools do not need. */
const withheld =
  /^(PULUMI_CONFIG_PASSPHRASE|PULUMI_ACCESS_TOKEN|PROXMOX_VE_|VAULT_SERVER_TOKEN|ORRERY_TALOSCONFIG|ORRERY_KUBECONFIG)/;

export function toolEnvironment(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !withheld.test(name)));
}

/**
 * Runs a program and returns its output, regardless of the exit code.
 * @throws ToolError if it cannot be started or times out
 */
export function run(program: string, args: string[], options: RunOptions = {}): Promise<ToolResult> {
  const timeoutSeconds = options.timeoutSeconds ?? 60;
  const env = toolEnvironment();
  const signal = options.signal ?? signals.getStore();
  return new Promise((resolve, reject) => {
    // Ctrl-C in a terminal must not interrupt a drain or an upgrade. In a program that Pulumi starts, the tools stay in
    // its process group, which Pulumi terminates.
    const detached = process.stdin.isTTY || process.stderr.isTTY;
    const child = spawn(program, args, { detached, cwd: options.cwd, env, signal, stdio: ["ignore", "pipe", "pipe"] });
    const chunks = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
    const timer = setTimeout(() => {
      child.kill("SIGKILL");
      reject(new ToolError(`${program} did not respond within ${timeoutSeconds} seconds`));
    }, timeoutSeconds * 1000);
    child.stdout.on("data", (chunk: Buffer) => chunks.stdout.push(chunk));
    child.stderr.on("data", (chunk: Buffer) => chunks.stderr.push(chunk));
    child.on("error", (error: NodeJS.ErrnoException) => {
      clearTimeout(timer);
      const missing = error.code === "ENOENT";
      reject(new ToolError(missing ? `${program} not found on the PATH` : `${program}: ${error.message}`));
    });
    child.on("close", (code) => {
      clearTimeout(timer);
      const text = (list: Buffer[]) => Buffer.concat(list).toString("utf8");
      resolve({ code: code ?? -1, stdout: text(chunks.stdout), stderr: text(chunks.stderr) });
    });
  });
}

/**
 * Returns the errors in a tool's output as one line. Talos' tools print several errors as a list after "2 errors
 * occurred:"; other tools print details after the first line.
 */
export function reasonOf(output: string): string {
  const lines = output.replace(/\d+ errors? occurred:\s*/g, "\n").split("\n");
  const reasons = lines.map((line) => line.trim()).filter((line) => line !== "" && !/^[|^]/.test(line));
  const listed = /\d+ errors? occurred:/.test(output) ? reasons : reasons.slice(0, 1);
  return listed.map((reason) => reason.replace(/^\* /, "").replace(/:$/, "")).join("; ");
}
