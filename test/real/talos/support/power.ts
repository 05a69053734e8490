/** Runs a real node for each running VM of the lab. */
import { setTimeout } from "node:timers/promises";
import { DataCenter } from "../../../../src/lab/proxmox/datacenter.ts";
import { detectedHardware, macAddresses } from "../../../../src/lab/proxmox/vm-config.ts";
import { killEngines } from "../../../../src/lab/world/kill-engines.ts";
import type { WorldRecord } from "../../../../src/lab/world/state.ts";
import type { World } from "../../../../src/lab/world/world.ts";
import { driver, type Extra } from "./driver.ts";

const commands: Record<string, string> = {
  "vm.stop": "stop",
  "vm.shutdown": "stop",
  "vm.delete": "remove",
  "vm.renewDisk": "remove",
};

export class Power {
  /** Names of the nodes that have been started, by the lab's key of their VM. */
  readonly nodes = new Map<string, string>();
  private readonly dataCenter: DataCenter;
  private readonly following: Promise<void>;
  private readonly extras: readonly Extra[];
  private next: number;
  private isOpen = true;

  constructor(world: World, extras: readonly Extra[]) {
    this.extras = extras;
    this.dataCenter = new DataCenter(world);
    this.next = world.state.records.length;
    for (const { vmId, config } of Object.values(this.dataCenter.state.vms)) this.nodes.set(`vm/${vmId}`, config.name);
    this.following = this.follow(world.state.records);
    // Otherwise, the deployment would wait for a node that never starts. `close` throws the reason.
    this.following.catch(() => killEngines());
  }

  /** Stops following the VMs. The nodes keep running. */
  close(): Promise<void> {
    this.isOpen = false;
    return this.following;
  }

  private async follow(records: WorldRecord[]): Promise<void> {
    while (this.isOpen || this.next < records.length) {
      const record = records[this.next];
      if (record) {
        await this.repeat(record);
        this.next += 1;
      } else await setTimeout(50);
    }
  }

  private async repeat({ kind, subject }: WorldRecord): Promise<void> {
    const [command, name] = [commands[kind], this.nodes.get(subject)];
    if (command && name) await driver(command, name);
    const vm = kind === "vm.start" && this.dataCenter.state.vms[Number(subject.slice("vm/".length))];
    if (!vm) return;
    const families = Object.values<Record<string, string>>(vm.config.initialization.ipConfigs[0]);
    const [addresses = "", gateways = ""] = ["address", "gateway"].map((key) =>
      families.map((each) => each[key]).join(),
    );
    const { schematic = "", talosVersion = "" } = detectedHardware(this.dataCenter, vm).bootImage ?? {};
    this.nodes.set(subject, vm.config.name);
    const [mac = ""] = macAddresses(vm.config);
    const extras: readonly Extra[] = vm.config.agent?.enabled ? [...this.extras, "agent"] : this.extras;
    await driver("start", vm.config.name, mac, addresses, gateways, schematic, talosVersion, extras.join());
  }
}
