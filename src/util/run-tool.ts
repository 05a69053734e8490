/** Runs a tool, such as `talosctl`, without a shell, without secrets in the arguments, and with a timeout. */
import { AsyncLocalStorage } from "node:async_hooks";
import { spawn } from "node:child_process";
import { inTurn } from "./concurrency-limit.ts";

export { reasonOf } from "./tool-errors.ts";

export interface ToolResult {
  code: number;
  stdout: string;
  stderr: string;
}

/** A tool that could not be started, or that failed unexpectedly. */
export class ToolError extends Error {
  readonly answer?: ToolResult;
  /** The node or the API that the tool has called. @default none */
  readonly server?: string;

  constructor(message: string, answer?: ToolResult, server?: string) {
    super(message);
    this.name = "ToolError";
    this.answer = answer;
    this.server = server;
  }

  /** Error output of the tool; empty if it could not be started. */
  get stderr(): string {
    return this.answer?.stderr ?? "";
  }
}

/** A tool that was terminated because it did not end, or printed nothing for too long. */
export class ToolTimeout extends ToolError {}

export interface RunOptions {
  /** @default 60 */
  timeoutSeconds?: number;
  /** Time without any output after which the program counts as stalled, in seconds. @default no limit */
  stallSeconds?: number;
  /** Receives the standard output while the program runs. */
  onOutput?: (text: string) => void;
  /** Terminates the program early. @default the signal of {@link stoppedBy} */
  signal?: AbortSignal;
  /** Whether the program must not be able to open a terminal. @default true if this process uses one */
  isDetached?: boolean;
  /** Whether a timeout or the signal also terminates the children of a detached program. @default false */
  endsChildren?: boolean;
  /** Working directory. @default that of this process */
  cwd?: string;
  /** @default {@link toolEnvironment} */
  env?: NodeJS.ProcessEnv;
  /** Command and node, for the message of a timeout. @default the program */
  what?: string;
  /** The node or the API that the program calls. @default none */
  server?: string;
}

const signals = new AsyncLocalStorage<AbortSignal>();

/** Runs `work`. Terminates the programs that it starts when the signal aborts. */
export function stoppedBy<T>(signal: AbortSignal, work: () => T): T {
  return signals.run(signal, work);
}

const listeners = new AsyncLocalStorage<() => void>();

/** Runs `work`, and calls back whenever one of the programs that it starts has succeeded. */
export function onSuccess<T>(listener: () => void, work: () => T): T {
  return listeners.run(listener, work);
}

/** Returns the signal of the enclosing {@link stoppedBy}. */
export function stopSignal(): AbortSignal | undefined {
  return signals.getStore();
}

const toolless = new AsyncLocalStorage<true>();

/** Runs `work` for a test with mocks. Inside it, starting a tool or waiting for a condition fails immediately. */
export function withoutTools<T>(work: () => T): T {
  return toolless.run(true, work);
}

/** Returns false inside {@link withoutTools}. */
export function canStartTools(): boolean {
  return !toolless.getStore();
}

/** Throws the abort reason if the signal of the enclosing {@link stoppedBy} is aborted. */
export function throwIfStopped(): void {
  stopSignal()?.throwIfAborted();
}

/** Credentials that the tools do not need. */
const withheld =
  /^(PULUMI_CONFIG_PASSPHRASE|PULUMI_ACCESS_TOKEN|PROXMOX_VE_|VAULT_SERVER_TOKEN|ORRERY_TALOSCONFIG|ORRERY_KUBECONFIG|ORRERY_BACKUP_KEY)/;

/**
 * Variables with which Helm overrides its kubeconfig, searches for releases elsewhere, or adds a stack trace to errors.
 * Source: github.com/helm/helm, v3.20.2: pkg/cli/environment.go, and cmd/helm/helm.go.
 */
const helmPreferences = /^HELM_(KUBE|DRIVER|DEBUG)/;

/** Returns the environment of Orrery's own calls. The user's commands, as in `orrery exec`, must not get it. */
export function toolEnvironment(): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(([name]) => !withheld.test(name) && !helmPreferences.test(name));
  // A kuberc sets defaults for any flag. With an interactive `delete`, kubectl deletes nothing and exits with 0.
  return { ...Object.fromEntries(kept), KUBERC: "off" };
}

/**
 * Runs a program and returns its output, regardless of the exit code.
 * @throws ToolError if it cannot be started or times out
 */
export async function run(program: string, args: string[], options: RunOptions = {}): Promise<ToolResult> {
  if (!canStartTools()) throw new ToolError(`${program} is not started under mocks`);
  const result = await inTurn(() => runNow(program, args, options));
  if (result.code === 0) listeners.getStore()?.();
  return result;
}

function terminateGroup(leader: number): void {
  try {
    process.kill(-leader);
  } catch {
    // The group is empty.
  }
}

function runNow(program: string, args: string[], options: RunOptions): Promise<ToolResult> {
  const timeoutSeconds = options.timeoutSeconds ?? 60;
  const env = options.env ?? toolEnvironment();
  const signal = options.signal ?? signals.getStore();
  return new Promise((resolve, reject) => {
    // In a terminal, tools are detached, because Ctrl-C must not interrupt a drain or an upgrade. In a program that
    // Pulumi starts, the tools stay in its process group, which Pulumi terminates.
    const detached = options.isDetached ?? (process.stdin.isTTY || process.stderr.isTTY);
    const child = spawn(program, args, { detached, cwd: options.cwd, env, signal, stdio: ["ignore", "pipe", "pipe"] });
    const chunks = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
    // The program's children are terminated too, because they would keep the pipes open, and this process alive.
    child.on("exit", () => {
      if (options.endsChildren && child.killed && child.pid) terminateGroup(child.pid);
    });
    const terminateAfter = (seconds: number, problem: string) =>
      setTimeout(() => {
        child.kill("SIGKILL");
        reject(new ToolTimeout(`${options.what ?? program} ${problem} ${seconds} seconds`, undefined, options.server));
      }, seconds * 1000);
    const timer = terminateAfter(timeoutSeconds, "did not respond within");
    const stall = options.stallSeconds ? terminateAfter(options.stallSeconds, "made no progress for") : undefined;
    for (const stream of ["stdout", "stderr"] as const) {
      child[stream].on("data", (chunk: Buffer) => {
        chunks[stream].push(chunk);
        stall?.refresh();
        if (stream === "stdout") options.onOutput?.(chunk.toString("utf8"));
      });
    }
    child.on("error", (error: NodeJS.ErrnoException) => {
      clearTimeout(timer);
      clearTimeout(stall);
      const missing = error.code === "ENOENT";
      reject(new ToolError(missing ? `${program} not found on the PATH` : `${program}: ${error.message}`));
    });
    child.on("close", (code) => {
      clearTimeout(timer);
      clearTimeout(stall);
      const text = (list: Buffer[]) => Buffer.concat(list).toString("utf8");
      resolve({ code: code ?? -1, stdout: text(chunks.stdout), stderr: text(chunks.stderr) });
    });
  });
}
