/** Checks what the driver needs from this machine, before anything is built or started. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { findOnPath } from "../../../../src/setup/programs.ts";
import { SetupError } from "../../../../src/setup/run-quietly.ts";

const programs = ["apt-get", "flock", "go", "ip", "nsenter", "perl", "pivot_root", "setpriv", "tar", "tc", "unshare"];

/** Commands that only succeed with a feature. Each runs in namespaces of its own. */
const features = {
  "network, mount and PID namespaces": "true",
  bridges: "ip link add test type bridge",
  veth: "ip link add test type veth",
  IPv6: "ip link set lo up && ip address add fd00::1/64 dev lo",
  "BPF programs on links": "tc qdisc add dev lo clsact",
  "the BPF file system": "mount -t bpf bpf /sys/fs/bpf",
  overlayfs: "mount -t tmpfs tmpfs /mnt && cd /mnt && mkdir a b c && mount -t overlay -o lowerdir=a:b overlay c",
};

/** Returns the folder in which cgroup v2 is mounted. It needs no controllers. */
export function cgroupRoot(): string {
  const { stdout } = spawnSync("findmnt", ["-nf", "-t", "cgroup2", "-o", "TARGET"], { encoding: "utf8" });
  return stdout?.trim() ?? "";
}

function canCreateCgroups(): boolean {
  const root = cgroupRoot();
  if (!root || spawnSync("test", ["-w", root]).status !== 0) return false;
  const probe = mkdtempSync(join(root, "orrery-probe-"));
  const canKill = existsSync(join(probe, "cgroup.kill"));
  rmdirSync(probe);
  return canKill;
}

/** @throws SetupError with everything that is missing */
export function requireMachine(): void {
  const refuse = (missing: string[]): void => {
    if (missing.length === 0) return;
    const others = "or set ORRERY_TALOS_DRIVER to test/real/talos/docker.sh or test/real/talos/qemu.sh";
    throw new SetupError(`Talos nodes in namespaces need ${missing.join(", ")}; provide that, ${others}`);
  };
  refuse(process.platform === "linux" && process.getuid?.() === 0 ? [] : ["root on Linux"]);
  refuse(programs.filter((name) => !findOnPath(name, process.env)).map((name) => `the program ${name}`));
  const lacks = (command: string): boolean =>
    spawnSync("unshare", ["--net", "--mount", "--pid", "--fork", "sh", "-c", command]).status !== 0;
  refuse([
    ...Object.entries(features).flatMap(([name, command]) => (lacks(command) ? `a kernel with ${name}` : [])),
    ...(existsSync("/sys/kernel/btf/vmlinux") ? [] : ["a kernel with BTF"]),
    ...(canCreateCgroups() ? [] : ["a writable mount of cgroup v2, on Linux 5.14 or newer"]),
  ]);
}
