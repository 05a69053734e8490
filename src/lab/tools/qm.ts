/**
 * Proxmox VE's `qm`, with the commands that the runbooks need. The real one only knows the VMs of the host on which it runs.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/CLI/qm.pm and src/PVE/API2/Qemu.pm.
 */
import { assertUnlocked, ProxmoxError, TaskError } from "../proxmox/errors.ts";
import { haStateOf } from "../proxmox/ha.ts";
import type { VmState } from "../proxmox/state.ts";
import type { VirtualMachines } from "../proxmox/vm.ts";
import { type FlagSet, lastOf, type Parsed, parseFlags } from "./flags.ts";
import { notSimulated, type Tool, ToolFailure } from "./tool.ts";

/** Exit code of a Perl program that dies. */
const died = 255;

interface Verb {
  flags?: Partial<FlagSet>;
  run(vms: VirtualMachines, vm: VmState, parsed: Parsed): unknown;
}

const verbs: ReadonlyMap<string, Verb> = new Map<string, Verb>([
  ["status", { run: (_vms, vm) => `status: ${vm.status}\n` }],
  ["start", { run: start }],
  ["stop", { run: (vms, vm) => vms.stop(unlocked(vm)) }],
  ["shutdown", { run: (vms, vm) => vms.shutdown(unlocked(vm), 60) }],
  ["reset", { run: (vms, vm) => vms.reset(unlocked(vm)) }],
  ["destroy", { flags: { switches: "purge" }, run: destroy }],
  ["unlock", { run: (_vms, vm) => delete vm.lock }],
  ["set", { flags: { values: "protection ide0" }, run: set }],
]);

export function qmTool(vms: VirtualMachines): Tool {
  const { state, world } = vms.dataCenter;
  return async ({ args }) => {
    const [name = "", ...rest] = args;
    if (name === "list" && rest.length === 0) return list(Object.values(state.vms));
    const verb = verbs.get(name);
    const flags = { values: "", switches: "", short: {}, ...verb?.flags };
    const known = `${flags.values} ${flags.switches}`.split(" ").map((flag) => `--${flag}`);
    const other = rest.find((word) => word.startsWith("-") && !known.includes(word.split("=")[0] ?? ""));
    if (!verb || other) throw notSimulated(["qm", name, other].filter(Boolean).join(" "));
    // A Boolean option can have its value in the next word.
    const parsed = parseFlags(withBooleans(rest), flags);
    const vm = vmOf(state.vms, parsed.words);
    try {
      vms.dataCenter.host(vm.host);
      const output = await verb.run(vms, vm, parsed);
      world.touch();
      return typeof output === "string" ? output : "";
    } catch (error) {
      if (error instanceof ProxmoxError) throw new ToolFailure(error.reason, died);
      throw error instanceof TaskError ? new ToolFailure(error.exitStatus, died) : error;
    }
  };
}

const isTrue = (word: string): boolean => /^(1|on|yes|true)$/i.test(word);
const isBoolean = (word = ""): boolean => isTrue(word) || /^(0|off|no|false)$/i.test(word);

function withBooleans(args: string[]): string[] {
  const words = args.flatMap((word) => (word.startsWith("--purge=") ? word.split("=") : word));
  return words.flatMap((word, index) => {
    if (words[index - 1] === "--purge" && isBoolean(word)) return [];
    const next = words[index + 1] ?? "";
    return word === "--purge" && isBoolean(next) ? `--purge=${isTrue(next)}` : word;
  });
}

function vmOf(vms: Record<string, VmState>, [id, ...others]: string[]): VmState {
  if (id === undefined) throw new ToolFailure("400 not enough arguments", died);
  if (others.length > 0) throw new ToolFailure("400 too many arguments", died);
  if (!/^\d+$/.test(id)) throw rejected(`vmid: type check ('integer') failed - got '${id}'`);
  const vm = vms[id];
  if (!vm) throw new ToolFailure(`Configuration file 'qemu-server/${id}.conf' does not exist`, 2);
  return vm;
}

function rejected(problem: string): ToolFailure {
  return new ToolFailure(`400 Parameter verification failed.\n${problem}`, died);
}

function unlocked(vm: VmState): number {
  assertUnlocked(vm);
  return vm.vmId;
}

/** The lab has no processes, so a running VM has its ID as its PID. */
function list(vms: VmState[]): string {
  const line = (id: unknown, name: unknown, status: string, memory: unknown, disk: string, pid: unknown) =>
    `${String(id).padStart(10)} ${String(name).padEnd(20)} ${status.padEnd(10)} ${String(memory).padEnd(10)} ${disk.padStart(12)} ${pid}\n`;
  const rows = vms.map(({ vmId, config, status, volumes }) =>
    line(
      vmId,
      config.name ?? `VM ${vmId}`,
      status,
      config.memory?.dedicated ?? 512,
      (volumes.scsi0?.sizeGiB ?? 0).toFixed(2),
      status === "running" ? vmId : 0,
    ),
  );
  return rows.length > 0 ? line("VMID", "NAME", "STATUS", "MEM(MB)", "BOOTDISK(GB)", "PID") + rows.join("") : "";
}

/** Starting a hibernated VM resumes it. */
async function start(vms: VirtualMachines, vm: VmState): Promise<void> {
  if (vm.lock !== "suspended") assertUnlocked(vm);
  await vms.start(vm.vmId);
  delete vm.lock;
}

async function destroy(vms: VirtualMachines, vm: VmState, { switches }: Parsed): Promise<void> {
  if (haStateOf(vms.dataCenter.state, vm) !== undefined && !switches.purge && !vm.config.protection) {
    throw new ToolFailure(`unable to remove VM ${vm.vmId} - used in HA resources and purge parameter not set.`, died);
  }
  await vms.destroy(vm.vmId);
}

function set(vms: VirtualMachines, vm: VmState, parsed: Parsed): string {
  const [protection, medium] = [lastOf(parsed, "protection"), lastOf(parsed, "ide0")];
  if (protection === undefined && medium === undefined) throw new ToolFailure("no options specified", died);
  if (medium !== undefined && medium !== "none,media=cdrom") throw notSimulated(`qm set --ide0 ${medium}`);
  if (protection !== undefined && !isBoolean(protection)) {
    throw rejected(`protection: type check ('boolean') failed - got '${protection}'`);
  }
  assertUnlocked(vm);
  if (medium !== undefined) vms.changeMedium(vm, "none");
  if (protection !== undefined) vm.config.protection = isTrue(protection);
  const options = Object.keys(parsed.values).map((name) => `-${name} ${lastOf(parsed, name)}`);
  return `update VM ${vm.vmId}: ${options.sort().join(" ")}\n`;
}
