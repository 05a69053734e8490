import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import type { RunOutcome, StackOutcome } from "../../../../cli/summary/outcome.ts";
import { requireWithin } from "../../../../machines/wait.ts";
import { nodeFlags } from "../../../../tools/node-flags.js";
import { TestSite } from "../../../lab/support/site.ts";
import type { Open } from "./client.ts";
import { type Environment, openEnvironment } from "./environment.ts";
import { guestsOf, type Target } from "./target.ts";

const project = join(import.meta.dirname, "../../../..");
const { ORRERY_PROXMOX_PREVIOUS: previous } = process.env;

/** Checkout of the release that runs the first `up`. It is resolved now, because the tests change the working directory. */
export const firstRelease = previous ? resolve(previous) : undefined;

interface Run {
  code: number;
  /** What the command has printed as JSON. */
  output: Open;
  stderr: string;
}

/** The stacks `shared` and `luna` on real hosts. `luna` has one small control plane, and the test's cluster ID. */
export class RealSite {
  readonly files: TestSite;
  readonly target: Target;
  environment!: Environment;

  constructor(target: Target, stacks: string[]) {
    this.target = target;
    this.files = new TestSite(stacks);
    const { hosts, pool, id, bridge, factory, imageStorage, diskStorage } = target;
    const storages: Open = {};
    for (const [content, { name, shared }] of Object.entries({ iso: imageStorage, images: diskStorage })) {
      storages[name] = { shared, content: [...(storages[name]?.content ?? []), content] };
    }
    this.edit("shared", (config) => {
      config.proxmox = {
        hosts: Object.fromEntries(hosts.map((host) => [host, {}])),
        ...{ storages, imageStorage: imageStorage.name, diskStorage: diskStorage.name, pool },
      };
      config.retiredImages = "remove";
      // The argument gives the boot image a name that no other image has.
      const image = { source: "factory", url: factory };
      Object.assign(config.releases.stable, { image, kernelArguments: [`orrery.test=${id}`] });
    });
    if (!stacks.includes("luna")) return;
    const controlPlanes = { count: 1, memoryMiB: 2048, diskGiB: 10 };
    this.edit("luna", (config) =>
      Object.assign(config, { id, network: { mode: "vlan", bridge }, controlPlanes, workers: {}, addons: {} }),
    );
  }

  async open(): Promise<void> {
    this.environment = await openEnvironment(this.files.folder, this.target);
  }

  guests(): Promise<Open[]> {
    return guestsOf(this.target);
  }

  /**
   * Waits until the cluster's list shows a guest with a status, which takes up to ten seconds.
   * @param name to wait for too. A new VM can be listed without its name, or with that of a deleted one. @default any
   */
  untilListed(vmId: number, status: string, name?: string): Promise<void> {
    return requireWithin(120, async () => {
      const guest = (await this.guests()).find(({ vmid }) => vmid === vmId);
      assert.deepEqual([guest?.status, guest?.name], [status, name ?? guest?.name]);
    });
  }

  edit(stack: string, change: (config: Open) => void): void {
    this.files.edit(stack, change);
  }

  /**
   * Runs the Orrery CLI with `--json`, and without `--lab`. `ORRERY_TEST_LOGS=orrery` shows its progress.
   * @param checkout of the release that runs. @default this one
   */
  async run(line: string | string[], env: NodeJS.ProcessEnv = {}, checkout = project): Promise<Run> {
    await this.environment.nodes.follow();
    const words = typeof line === "string" ? line.split(" ") : line;
    const args = [...nodeFlags, join(checkout, "cli/main.ts"), ...words, "--json", "--folder", this.files.folder];
    const child = spawn(process.execPath, args, {
      env: { ...this.environment.env, ...env },
      stdio: ["ignore", "pipe", "pipe"],
    });
    let stderr = "";
    child.stderr.on("data", (chunk: Buffer) => {
      stderr += chunk;
      if (process.env.ORRERY_TEST_LOGS?.includes("orrery")) process.stderr.write(chunk);
    });
    const [stdout, [code]] = await Promise.all([text(child.stdout), once(child, "close")]);
    return { code, output: stdout.startsWith("{") ? JSON.parse(stdout) : {}, stderr };
  }

  /** Refreshes the resources of one type with the Pulumi CLI. */
  async refresh(stack: string, type: string): Promise<void> {
    const args = ["refresh", "--yes", "--skip-preview", "--stack", stack, "--target", `**${type}::**`];
    await promisify(execFile)("pulumi", args, {
      env: this.environment.env,
      cwd: join(this.files.folder, ".orrery/work"),
    });
  }

  /** Returns the state of a stack as JSON. */
  async state(stack: string): Promise<string> {
    const options = { env: this.environment.env, cwd: this.files.folder, maxBuffer: 2 ** 26 };
    return (await promisify(execFile)("pulumi", ["stack", "export", "--stack", stack], options)).stdout;
  }

  async setSecret(stack: string, key: string, value: string): Promise<void> {
    const options = { env: this.environment.env, cwd: this.files.folder };
    const run = promisify(execFile)("pulumi", ["config", "set", "--secret", key, "--stack", stack], options);
    run.child.stdin?.end(value);
    await run;
  }

  /** Runs the Orrery CLI, which must succeed. Returns the result of its last stack, if it has stacks. */
  async succeed(line: string, checkout?: string): Promise<StackOutcome> {
    const run = await this.run(line, {}, checkout);
    assert.equal(run.code, 0, `${line}: ${reasonsOf(run)}`);
    return run.output.stacks?.at(-1);
  }

  /** Runs the Orrery CLI, which must fail. Returns its reasons. */
  async fail(line: string): Promise<string> {
    const run = await this.run(line);
    assert.notEqual(run.code, 0, `${line} has succeeded`);
    return reasonsOf(run);
  }

  /** Returns a VM with the configuration that is in effect, and the keys that are pending. @param suffix 11 for `lunacp01` */
  async vm(suffix: number) {
    const guest = (await guestsOf(this.target)).find(({ vmid }) => vmid === this.target.firstVmId + suffix);
    assert.ok(guest, `no VM has the suffix ${suffix}`);
    const path = `/nodes/${guest.node}/qemu/${guest.vmid}`;
    const parts = ["config?current=1", "status/current", "pending"];
    const [config, status, all] = await Promise.all(parts.map((part) => this.target.api.get(`${path}/${part}`)));
    const pending: string[] = all.flatMap((each: Open) => ("pending" in each || each.delete ? each.key : []));
    return { path, host: guest.node as string, pool: guest.pool as string | undefined, config, status, pending };
  }
}

function reasonsOf({ output, stderr }: Run): string {
  const causes = (output as Partial<RunOutcome>).stacks?.flatMap((stack) => stack.failure?.causes ?? []) ?? [];
  return causes.map(({ message }) => message).join("\n") || `${JSON.stringify(output)}\n${stderr.slice(-3000)}`;
}
