import assert from "node:assert/strict";
import { systemMountProblem } from "../../../../machines/config/checks/system-mounts.ts";
import { configurationProblem } from "../../../../operations/configuration/configuration-problem.ts";
import { deployedIn } from "../../../../stacks/read/deployed.ts";
import { check, deploy } from "../../stacks/plan/images/site.ts";

describe("a mount over a folder of Talos", () => {
  const disk = (mountpoint: string) => ({ machine: { disks: [{ device: "/dev/sdb", partitions: [{ mountpoint }] }] } });
  const bind = (source: string, destination: string) => ({
    machine: { kubelet: { extraMounts: [{ type: "bind", source, destination }] } },
  });

  const table: [next: Record<string, unknown>, hidden?: string, role?: "worker"][] = [
    [disk("/var/lib/etcd"), "/var/lib/etcd"],
    [disk("/var/lib//etcd/"), "/var/lib/etcd"],
    [disk("/var/lib/etcd/member"), "/var/lib/etcd"],
    [disk("/var"), "/var/lib/etcd"],
    [disk("/var/lib"), "/var/lib/kubelet", "worker"],
    [disk("/var/lib/containerd"), "/var/lib/containerd"],
    [disk("/var/log"), "/var/log/audit"],
    [disk("/system/state"), "/system"],
    [bind("/var/mnt/fast", "/var/lib/kubelet"), "/var/lib/kubelet"],
    [disk("/var/lib/etcd"), undefined, "worker"],
    [disk("/var/lib/etcd-backups")],
    [disk("/var/lib/longhorn")],
    [disk("/var/log/shop")],
    [disk("/var/mnt/data")],
    [bind("/var/lib/kubelet", "/var/lib/kubelet")],
    [bind("/var/mnt/data", "/var/lib/longhorn")],
    [bind("/usr/local/etc/iscsi", "/etc/iscsi")],
  ];
  for (const [next, hidden, role = "controlplane"] of table) {
    it(`is ${hidden ? "refused" : "accepted"} on a running ${role}: ${JSON.stringify(next.machine)}`, () => {
      assert.equal(systemMountProblem({}, next, role)?.match(/ hides .* in (\S+);/)?.[1], hidden);
      assert.equal(systemMountProblem(next, next, role), undefined);
    });
  }

  it("stops the configuration before it reaches the node", async () => {
    const node = { name: "xcp01", role: "controlplane", address: "10.50.0.11" } as const;
    const next = JSON.stringify(disk("/var/lib/etcd"));
    const problem = await configurationProblem(node, "machine: {}", next, { nodes: [node] } as never, {} as never);
    assert.match(problem ?? "", /^a new mount at \/var\/lib\/etcd hides the data of etcd/);
  });

  it("can be removed, unless it has the data of etcd", () => {
    assert.match(systemMountProblem(disk("/var/lib/etcd"), {}, "controlplane") ?? "", /^etcd would start without/);
    assert.equal(systemMountProblem(disk("/var/lib/containerd"), {}, "controlplane"), undefined);
  });

  it("is refused for a new cluster, and a warning for a deployed one, also if it grows", () => {
    const site = (count: number) => ({
      controlPlanes: { count, dataDisksGiB: [20], patches: [disk("/var/lib/etcd")] },
    });
    const finding = /controlPlanes.patches\[0\].machine.disks\[0\].partitions\[0\].mountpoint: hides the data of etcd/;
    assert.match(check(site(1), {}, deployedIn({})).problems.join(), finding);
    const { problems, plan } = check(site(3), {}, deploy(site(1)));
    assert.deepEqual(problems, []);
    assert.match(String(plan.patchWarnings), finding);
  });
});
