/**
 * Follows nodes from their first configuration until they run the installed Talos. The provider only sends the
 * configuration, which a machine keeps in memory: after a failed installation or a power loss, it is in maintenance mode
 * again, and the engine sees no change. Talos tries to pull its installer for 20 minutes.
 * Source: github.com/siderolabs/talos, v1.14.1: `Install` in internal/app/machined/pkg/runtime/v1alpha1.
 */
import { waitUntil } from "../../machines/wait.ts";
import type { OperationOptions, Tools } from "../clients/cluster-tools.ts";
import type { MachineStatus, NodeAddress } from "../clients/talosctl.ts";
import { linkProblem } from "../configuration/configuration-problem.ts";
import type { GateNode } from "../health/health.ts";
import { reporting } from "../health/progress.ts";
import { obstaclesOf } from "./obstacles.ts";

export interface InstallationOptions
  extends Pick<OperationOptions, "healthTimeoutSeconds" | "log" | "progress" | "machineConfiguration"> {}

/** A node that has not arrived yet. */
export interface Awaited {
  node: GateNode;
  /** What it lacks, if it is not being installed. Undefined if only an installation is awaited. */
  reason?: string;
}

interface Attempt {
  /** The boot in which the machine has got its configuration from here. @default it has not got one */
  configuredIn?: string;
  obstacles?: string[];
}

export class Installations {
  private readonly options: InstallationOptions;
  private readonly tools: Tools;
  private readonly attempts = new Map<string, Attempt>();
  private hasFailed = false;

  constructor(options: InstallationOptions, tools: Tools) {
    this.options = options;
    this.tools = tools;
  }

  /**
   * Waits for nodes, and configures each one that is in maintenance mode, once.
   * @param awaited returns the nodes that have not arrived
   * @returns what each node lacks after the timeout, or after an installation has failed; empty if all have arrived
   */
  async wait(goal: string, awaited: () => Promise<Awaited[]>): Promise<string[]> {
    const poll = reporting(goal, this.options.progress, async () => {
      const lines = await Promise.all((await awaited()).map((each) => this.follow(each)));
      return lines.flat();
    });
    let missing: string[] = [];
    await waitUntil(async () => {
      missing = await poll();
      return this.hasFailed ? [] : missing;
    }, this.options.healthTimeoutSeconds);
    return missing;
  }

  /** Configures a node if it is in maintenance mode, and returns what it lacks. */
  async follow({ node, reason }: Awaited): Promise<string[]> {
    const attempt = this.attempts.get(node.name) ?? {};
    const found = await findMachine(node, this.tools);
    if (found?.status.stage === "maintenance") return [`${node.name}: ${await this.configure(node, found)}`];
    const isInstalling = found?.status.stage === "installing";
    const isAwaited = isInstalling || (!found && this.attempts.has(node.name));
    if (reason === undefined && !isAwaited) return [];
    const obstacles = found ? await obstaclesOf(node, this.tools.talosctl) : [];
    if (isInstalling) this.attempts.set(node.name, obstacles.length > 0 ? { ...attempt, obstacles } : attempt);
    const state = isInstalling ? "it is installing Talos" : found ? reason : "it does not answer";
    return [`${node.name}: ${[state, ...obstacles].join(", and ")}`];
  }

  private async configure(node: GateNode, { at, status }: Machine): Promise<string> {
    const { talosctl, write } = this.tools;
    const { configuredIn, obstacles } = this.attempts.get(node.name) ?? {};
    if (configuredIn === status.bootedAt) return "it has got its configuration, but is still in maintenance mode";
    if (configuredIn !== undefined) {
      this.hasFailed = true;
      const cause = obstacles?.join(", and ") ?? "check its install disk, and read the console of the machine";
      return `its installation has failed, and it is in maintenance mode again: ${cause}`;
    }
    const configuration = await this.options.machineConfiguration(node.name);
    // Another machine can have the address that this one had.
    const problem = at.address === node.address ? undefined : await linkProblem(node, "", configuration, talosctl);
    if (problem) return `the machine at ${at.address} was not configured: ${problem}`;
    await talosctl.configure(at, await write(`${node.name}.yaml`, configuration));
    this.attempts.set(node.name, { configuredIn: status.bootedAt, obstacles });
    this.options.log(`${node.name} is in maintenance mode: it gets its configuration again, and installs Talos`);
    return "it has got its configuration";
  }
}

interface Machine {
  at: NodeAddress;
  status: MachineStatus;
}

/** Asks a node at its address, or where it waits without a configuration. Returns undefined if it does not answer. */
export async function findMachine(node: GateNode, { talosctl }: Pick<Tools, "talosctl">): Promise<Machine | undefined> {
  const ask = (at: NodeAddress): Promise<Machine | undefined> =>
    talosctl.anyStatus(at).then(
      (status) => ({ at, status }),
      () => undefined,
    );
  const found = await ask(node);
  if (found || node.maintenanceAddress === undefined) return found;
  const empty = await ask({ name: node.name, address: node.maintenanceAddress });
  return empty?.status.stage === "maintenance" ? empty : undefined;
}
