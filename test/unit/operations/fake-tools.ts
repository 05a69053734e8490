import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, delimiter, join } from "node:path";
import { processOf, replaceTools } from "../../support/processes.ts";

/** Standard output of a tool, or its error output and exit code. A function is called for each request. */
export type Response = string | { stderr: string; code: number } | (() => string);

/** Response of a tool that does not end. */
export const noResponse = () => "";

/**
 * Simulated `talosctl` and `kubectl`, which return configured responses and record their calls. Every annotation is
 * accepted.
 */
export class FakeTools {
  readonly folder = mkdtempSync(join(tmpdir(), "orrery-fake-"));
  private readonly environment = { ...process.env };
  private readonly responses = new Map<string, Response[]>();
  private readonly recorded: string[] = [];
  private readonly restore: () => void;

  constructor() {
    for (const tool of ["talosctl", "kubectl"]) writeFileSync(join(this.folder, tool), "", { mode: 0o755 });
    mkdirSync(join(this.folder, "tmp"));
    process.env.PATH = `${this.folder}${delimiter}${this.environment.PATH}`;
    // Without installed tools, those on the PATH are used.
    process.env.ORRERY_TOOLS = join(this.folder, "tools");
    process.env.ORRERY_POLL_INTERVAL_MS = "1";
    process.env.TMPDIR = join(this.folder, "tmp");
    this.restore = replaceTools((program, args, options) => this.start(program, args, options));
  }

  /** Sets a tool's responses to a verb, one for each request. The last one is repeated. */
  answer(address: string, verb: string, ...responses: Response[]): void {
    this.responses.set(`${address} ${verb}`, responses);
  }

  /** Returns the recorded calls that match, as `<tool> <address> <verb>`. */
  calls(pattern: RegExp): string[] {
    return this.recorded.filter((line) => pattern.test(line));
  }

  /** The whole record, to search for text that must not appear. */
  get record(): string {
    return this.recorded.join("\n");
  }

  close(): void {
    this.restore();
    for (const name of ["PATH", "ORRERY_POLL_INTERVAL_MS", "ORRERY_TOOLS", "TMPDIR"]) {
      if (name in this.environment) process.env[name] = this.environment[name];
      else delete process.env[name];
    }
    rmSync(this.folder, { recursive: true, force: true });
  }

  private start(program: string, args: readonly string[], options: SpawnOptions): ChildProcess {
    // talosctl: --talosconfig F -n A -e A <verb>; kubectl: --kubeconfig F <verb>.
    const [address = "", rest] = program === "talosctl" ? [args[3], args.slice(6)] : ["cluster", args.slice(2)];
    const verb = rest.map((word) => (word.startsWith(this.folder) ? basename(word) : word)).join(" ");
    this.recorded.push(`${program} ${address} ${rest.join(" ")}`);
    const response = this.next(address, verb);
    if (response === noResponse) return spawn("sleep", ["30"], options);
    const result = typeof response === "function" ? response() : response;
    return processOf({
      code: 0,
      stdout: "",
      stderr: "",
      ...(typeof result === "string" ? { stdout: result } : result),
    });
  }

  private next(address: string, verb: string): Response {
    // All API servers respond in the same way, unless a test has set another response for one.
    const responses =
      this.responses.get(`${address} ${verb}`) ??
      this.responses.get(`${address} ${verb.replace(/ --server .*/, "")}`) ??
      [];
    const [first] = responses.length > 1 ? responses.splice(0, 1) : responses;
    if (first !== undefined) return first;
    return verb.startsWith("annotate ") ? "" : { code: 9, stderr: `no answer for ${address} ${verb}` };
  }
}

/** Returns a response that fails with a message. */
export function fails(stderr: string): Response {
  return { code: 1, stderr };
}

/** Returns the output of `talosctl service etcd` for a state. */
export function etcdService(address: string, state: string): string {
  return `NODE     ${address}\nID       etcd\nSTATE    ${state}\nHEALTH   ?\nEVENTS   [${state}]: somehow (5s ago)`;
}

/** Sets the responses of a control plane whose etcd has not started. @param hasData whether it has joined a cluster before */
export function prepareEtcd(tools: FakeTools, address: string, hasData = false): void {
  tools.answer(address, "service etcd", etcdService(address, "Preparing"));
  tools.answer(address, "list /var/lib/etcd", `NODE   NAME\n${address}   .${hasData ? `\n${address}   member` : ""}`);
}

/** Returns the output of `talosctl service kubelet` for a kubelet that runs, or crashes without a process. */
export function kubeletService(pid?: number): string {
  return pid === undefined
    ? "ID       kubelet\nSTATE    Waiting\nHEALTH   Fail\nEVENTS   [Waiting]: going to restart forever (1s ago)"
    : "ID       kubelet\nSTATE    Running\nHEALTH   OK\nEVENTS   [Running]: Health check successful (2m3s ago)\n" +
        `         [Running]: Started task kubelet (PID ${pid}) for container kubelet (2m5s ago)`;
}
