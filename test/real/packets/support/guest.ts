/** An emulated guest without a network device, whose namespaces are the machines of a data center. */
import assert from "node:assert/strict";
import { type ChildProcessWithoutNullStreams, execFileSync, spawn } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";

export class Guest {
  private readonly folder = mkdtempSync(join(tmpdir(), "orrery-packets-"));
  private readonly replies = new EventEmitter().setMaxListeners(0);
  private readonly qemu: ChildProcessWithoutNullStreams;
  private requests = 0;

  constructor() {
    const root = process.env.ORRERY_PACKETS_ROOT ?? assert.fail("set ORRERY_PACKETS_ROOT");
    const kernel = readdirSync(join(root, "lib/modules")).at(-1) ?? assert.fail(`${root} has no kernel`);
    const log = join(this.folder, "console.log");
    this.qemu = spawn("qemu-system-x86_64", [
      ...["-nodefaults", "-no-reboot", "-display", "none", "-nic", "none", "-accel", "tcg", "-m", "2560"],
      // The guest's clock follows its instructions, so that no BGP or BFD session expires on a busy machine.
      ...["-icount", "shift=0,sleep=on"],
      ...["-kernel", join(root, `boot/vmlinuz-${kernel}`), "-initrd", initialDisk(root, kernel, this.folder)],
      ...["-append", "console=ttyS0 quiet panic=-1 mitigations=off norandmaps cryptomgr.notests init_on_alloc=0"],
      ...["-virtfs", `local,path=${root},mount_tag=root,security_model=none,readonly=on,multidevs=remap`],
      ...["-serial", `file:${log}`, "-chardev", "stdio,id=agent,signal=off"],
      ...["-device", "virtio-serial", "-device", "virtserialport,chardev=agent"],
    ]);
    this.qemu.stderr.pipe(process.stderr);
    this.qemu.on("exit", () => assert.ok(this.qemu.killed, `the guest has stopped: ${readFileSync(log)}`));
    createInterface(this.qemu.stdout).on("line", (line) => this.replies.emit(...(JSON.parse(line) as [string])));
  }

  /** Calls a function of `agent.py`. */
  async call<T>(action: string, values: object): Promise<T> {
    const number = String(++this.requests);
    this.qemu.stdin.write(`${JSON.stringify([number, action, values])}\n`);
    const [{ result, error }] = await once(this.replies, number);
    if (error !== undefined) throw new Error(error);
    return result;
  }

  async addMachine(name: string): Promise<Machine> {
    const script = `unshare --net --mount --uts machine.sh ${name}`;
    const machine = new Machine(this, name, Number(await this.call("run", { pid: 1, script })));
    await machine.call("listen", { name, ports: Object.values(ports) });
    return machine;
  }

  async stop(): Promise<void> {
    if (this.qemu.kill()) await once(this.qemu, "exit");
    rmSync(this.folder, { recursive: true });
  }
}

/** Every machine answers on all of these, so only the network can make a connection fail. */
export const ports = { ssh: 22, https: 443, etcd: 2380, kubernetes: 6443, proxmox: 8006, kubelet: 10250, talos: 50000 };

export class Machine {
  readonly name: string;
  readonly pid: number;
  private readonly guest: Guest;

  constructor(guest: Guest, name: string, pid: number) {
    this.guest = guest;
    this.name = name;
    this.pid = pid;
  }

  call<T>(action: string, values: object): Promise<T> {
    return this.guest.call(action, { pid: this.pid, ...values });
  }

  run(...lines: string[]): Promise<string> {
    return this.call("run", { script: lines.join("\n") });
  }

  ip(...commands: string[]): Promise<string> {
    return this.run("ip -batch - <<END", ...commands, "END");
  }

  write(path: string, text: string): Promise<string> {
    return this.run(`cat >${path} <<'END OF FILE'`, text, "END OF FILE");
  }

  /** Starts FRR with `/etc/frr/frr.conf`. Fails if FRR rejects a line. */
  startFrr(profile: "datacenter" | "traditional"): Promise<string> {
    const start = (daemon: string) => `${daemon} -d -P 0 -F ${profile} --limit-fds 256 --log file:/run/frr/log`;
    return this.run(...["mgmtd", "zebra", "bgpd", "staticd", "bfdd"].map(start), "vtysh --boot");
  }
}

/** Packs BusyBox, the scripts of the guest, and the modules that mount the root. */
function initialDisk(root: string, kernel: string, folder: string): string {
  const cwd = join(folder, "disk");
  cpSync(join(import.meta.dirname, "../guest"), join(cwd, "guest"), { recursive: true });
  cpSync(join(cwd, "guest/init.sh"), join(cwd, "init"));
  cpSync(join(root, "usr/bin/busybox"), join(cwd, "bin/busybox"));
  symlinkSync("busybox", join(cwd, "bin/sh"));
  const modules = join(root, "lib/modules", kernel);
  const paths = readFileSync(join(modules, "modules.dep"), "utf8").split(/:?\s/);
  for (const [index, name] of ["netfs", "9pnet", "9pnet_virtio", "9p", "overlay"].entries()) {
    const path = paths.find((each) => each.includes(`/${name}.ko`));
    if (path) cpSync(join(modules, path), join(cwd, `modules/${index}`));
  }
  execFileSync("sh", ["-c", "find . | bin/busybox cpio -o -H newc >../disk.cpio"], { cwd, stdio: "pipe" });
  return join(folder, "disk.cpio");
}
