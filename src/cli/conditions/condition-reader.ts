/**
 * Reads a cluster's conditions, such as a shutdown, a host maintenance or an unfinished restore, for commands. They are
 * recorded in the state, in marks on the VMs, and in the file of a restore.
 */

import { join } from "node:path";
import { orrery } from "../../config/command-name.ts";
import type { ProxmoxServer } from "../../config/host-groups.ts";
import type { Deployed } from "../../model/facts.ts";
import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import { type Condition, conditionsOf } from "../../operations/conditions/conditions.ts";
import { describeOldMarks, vmsWithOldMarks } from "../../operations/conditions/old-marks.ts";
import { type Action, refusalOf } from "../../operations/conditions/table.ts";
import { withCurrentMarks } from "../../program/read/live-vms.ts";
import { VmControl } from "../../proxmox/vms/vm-control.ts";
import { gapIn, type Inventory, unavailableHosts } from "../../proxmox/vms/vm-inventory.ts";
import type { Engine, EngineStack } from "../engine/engine.ts";
import { proxmoxOf } from "../engine/proxmox.ts";
import { stackRecords } from "./stack-records.ts";

/** A command was refused, for example because of a cluster's conditions, before it changed anything. */
export class RefusedError extends Error {}

/** @throws RefusedError with the commands that lead out */
export function requireAllowed(action: Action, conditions: readonly Condition[], nodes?: readonly string[]): void {
  const refusal = refusalOf(action, conditions, nodes);
  if (refusal) throw new RefusedError(refusal);
}

/** Reads the current conditions of one cluster. @param log receives warnings */
export async function readConditions(
  engine: Engine,
  stack: string,
  vms: VmControl,
  log: (line: string) => void,
): Promise<Condition[]> {
  return new ConditionReader(engine, vms).read(await engine.open(stack), (text) => log(`warning: ${text}`));
}

/** Asks Proxmox VE once for all clusters, so a command that changes conditions needs a new reader afterwards. */
export class ConditionReader {
  private readonly engine: Engine;
  private readonly server: ProxmoxServer | VmControl;
  private inventory?: Promise<Inventory>;

  /** @param server or a client for it. @default that of the environment, for an invalid file of the stack `shared` */
  constructor(engine: Engine, server: ProxmoxServer | VmControl = { insecure: false }) {
    this.engine = engine;
    this.server = server;
  }

  /**
   * Continues without Proxmox VE, because commands must also work in an outage.
   * @param warn is called if maintenances and shutdowns are unknown
   */
  async read(stack: EngineStack | undefined, warn: (text: string) => void = () => {}): Promise<Condition[]> {
    if (!stack) return [];
    const deployed = await this.withMarks(stack, warn).catch((error: unknown) => {
      warn(`cannot check whether cluster ${stack.name} is in maintenance or shut down: ${messageOf(error)}`);
      return stack.deployed;
    });
    const files = join(this.engine.folders.root, stack.name);
    const [restore] = stackRecords().flatMap((each) => each.unfinishedRestore?.(files) ?? []);
    return conditionsOf(stack.name, { resources: deployed.resources, deployed, restore });
  }

  /** Returns a warning if VMs have started without `power-on`; undefined if none has, or without Proxmox VE. */
  async oldMarksWarning(stack: EngineStack): Promise<string | undefined> {
    const current = await observe(() => this.withMarks(stack, () => {}));
    const { nodes } = current.isKnown ? current.value : stack.deployed;
    const vms = vmsWithOldMarks(nodes);
    if (vms.length === 0) return undefined;
    return `${describeOldMarks(vms)}; to remove it, run ${orrery(`power-on ${stack.name}`)}`;
  }

  /** Returns whether a host is offline or in maintenance. If Proxmox VE does not answer, any host can be. */
  async hasUnavailableHost({ name }: EngineStack): Promise<boolean> {
    const seen = await observe(() => this.connect(name));
    return !seen.isKnown || unavailableHosts(seen.value.inventory).size > 0;
  }

  private async connect(name: string): Promise<{ vms: VmControl; inventory: Inventory }> {
    const { engine, server } = this;
    const vms = server instanceof VmControl ? server : new VmControl(await proxmoxOf(engine, name, server));
    this.inventory ??= vms.inventory();
    return { vms, inventory: await this.inventory };
  }

  private async withMarks({ name, deployed }: EngineStack, warn: (text: string) => void): Promise<Deployed> {
    if (![...deployed.nodes.values()].some(({ vmId }) => vmId !== undefined)) return deployed;
    const { vms, inventory } = await this.connect(name);
    const gaps = [...deployed.nodes.values()].flatMap(({ host }) => (host && gapIn(inventory, host)) || []);
    for (const gap of new Set(gaps)) warn(gap);
    return withCurrentMarks(deployed, vms, inventory);
  }
}
