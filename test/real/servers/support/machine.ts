/**
 * A machine for programs that configure the kernel. It has its own network, mounts and processes, so that routes and
 * sysctls affect nothing else. All machines of a test are in one user namespace, in which the test is root.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { eventually, type Servers } from "../servers.ts";

/** The user namespace only has root, so FRR's user and groups become other names for it. */
const boot = `set -eu
hostname "$1"
for folder in /run /var/tmp; do mount -t tmpfs tmpfs $folder; done
printf '%s:x:0:0::/:/bin/sh\\n' root frr >/run/passwd
printf '%s:x:0:frr\\n' root frr frrvty >/run/group
for file in passwd group; do mount --bind /run/$file /etc/$file; done
echo 1 >/proc/sys/net/ipv4/ip_forward
echo 1 >/proc/sys/net/ipv6/conf/all/forwarding
echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad
ip link set lo up
touch /run/booted
exec sleep infinity`;

const namespaces = ["--net", "--mount", "--uts", "--pid"];

/** One end of a cable. */
interface Port {
  name: string;
  addresses: readonly string[];
  macAddress?: string | undefined;
}

/** It ends with its servers. */
export class Machine {
  readonly name: string;
  private readonly servers: Servers;
  private pid = "";

  /** @param servers that run in a user namespace */
  constructor(servers: Servers, name: string) {
    this.servers = servers;
    this.name = name;
  }

  async boot(): Promise<void> {
    const { pid } = this.servers.start(["unshare", ...namespaces, "--kill-child", "sh", "-c", boot, "sh", this.name]);
    await eventually(() => {
      this.pid = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").trim();
      readFileSync(`/proc/${this.pid}/root/run/booted`);
    });
  }

  run(command: string[], input = ""): string {
    return this.servers.run(this.inside(command), {}, input);
  }

  ip(line: string): string {
    return this.run(["ip", ...line.split(" ")]);
  }

  start(command: string[]): void {
    this.servers.start(this.inside(command));
  }

  connect(own: Port, other: Machine, theirs: Port, mtu: number): void {
    this.servers.run(["ip", "link", "add", ...this.end(own, mtu), "type", "veth", "peer", ...other.end(theirs, mtu)]);
    this.enable(own);
    other.enable(theirs);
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
    return ["nsenter", "--target", this.pid, ...namespaces, ...command];
  }
}
