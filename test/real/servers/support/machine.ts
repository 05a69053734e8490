/**
 * A machine for programs that configure the kernel. It has its own network, mounts, processes, BPF file system and
 * cgroup, so that routes, sysctls and BPF programs affect nothing else. Creating it requires root.
 */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { eventually, type Servers } from "../servers.ts";

/** The parameters below `kernel`, `vm` and `fs` belong to the whole system, so they are read-only. */
const boot = `set -eu
hostname "$1"
for folder in kernel vm fs; do mount --bind -o ro /proc/sys/$folder /proc/sys/$folder; done
for folder in /run /var/lib /var/tmp; do mount -t tmpfs tmpfs $folder; done
mount -t sysfs -o ro sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -t bpf bpf /sys/fs/bpf
sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv6.conf.default.accept_dad=0
ip link set lo up
touch /run/booted
exec sleep infinity`;

const namespaces = ["--net", "--mount", "--uts", "--cgroup", "--pid"];

/** One end of a cable. */
export interface Port {
  name: string;
  addresses: readonly string[];
  macAddress?: string | undefined;
}

export class Machine {
  readonly name: string;
  private readonly servers: Servers;
  private readonly cgroup = join(ownCgroup(), `orrery-test-${randomUUID()}`);
  private pid = "";

  constructor(servers: Servers, name: string) {
    this.servers = servers;
    this.name = name;
  }

  async boot(): Promise<void> {
    mkdirSync(this.cgroup);
    const unshare = ["unshare", ...namespaces, "--kill-child", "--mount-proc", "sh", "-c", boot, "sh", this.name];
    const { pid } = this.servers.start(this.inCgroup(unshare));
    await eventually(() => {
      this.pid = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").trim();
      readFileSync(`/proc/${this.pid}/root/run/booted`);
    });
  }

  run(command: string[], env: Record<string, string> = {}, input = ""): string {
    return this.servers.run(this.inside(command), env, input);
  }

  ip(line: string): string {
    return this.run(["ip", ...line.split(" ")]);
  }

  /** Starts a program, which ends with the machine. `ORRERY_TEST_LOGS` selects its log by this name. */
  start(name: string, command: string[], env: Record<string, string> = {}): ChildProcess {
    const [program = "", ...args] = this.inside(command);
    const stdio = process.env.ORRERY_TEST_LOGS?.split(",").includes(basename(name)) ? "inherit" : "ignore";
    return spawn(program, args, { env: { ...this.servers.env, ...env }, stdio });
  }

  connect(own: Port, other: Machine, theirs: Port, mtu: number): void {
    this.servers.run(["ip", "link", "add", ...this.end(own, mtu), "type", "veth", "peer", ...other.end(theirs, mtu)]);
    this.enable(own);
    other.enable(theirs);
  }

  /** Connects the machine to a bridge in the network of the test. The bridge's new port ends with the machine. */
  plug(own: Port, bridge: string, mtu: number): void {
    const peer = ["name", `orrery${this.pid}`, "mtu", String(mtu)];
    this.servers.run(["ip", "link", "add", ...peer, "type", "veth", "peer", ...this.end(own, mtu)]);
    this.servers.run(["ip", "link", "set", `orrery${this.pid}`, "master", bridge, "up"]);
    this.enable(own);
  }

  async stop(): Promise<void> {
    writeFileSync(join(this.cgroup, "cgroup.kill"), "1");
    await eventually(() => rmdirSync(this.cgroup));
  }

  private end({ name, macAddress }: Port, mtu: number): string[] {
    return ["name", name, "netns", this.pid, "mtu", String(mtu), ...(macAddress ? ["address", macAddress] : [])];
  }

  private enable({ name, addresses }: Port): void {
    for (const address of addresses) this.ip(`address add ${address} dev ${name}`);
    this.ip(`link set ${name} up`);
  }

  private inside(command: string[]): string[] {
    assert.ok(this.pid, `${this.name} has not booted`);
    return this.inCgroup(["nsenter", "--target", this.pid, ...namespaces, ...command]);
  }

  private inCgroup(command: string[]): string[] {
    return ["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', this.cgroup, ...command];
  }
}

/** Returns the folder of this process in the hierarchy of cgroup v2. */
function ownCgroup(): string {
  const [, root] = readFileSync("/proc/mounts", "utf8").match(/^\S+ (\S+) cgroup2 /m) ?? assert.fail("no cgroup v2");
  const [, own] = readFileSync("/proc/self/cgroup", "utf8").match(/^0::(.*)$/m) ?? [];
  return join(String(root), String(own));
}
