import assert from "node:assert/strict";
import { readStackFiles } from "../../../../src/config/load.ts";
import { repositoryObjects } from "../../../../src/features/downstream/resources/cluster-plan.ts";
import type { Deployed } from "../../../../src/model/facts.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import type { Talosctl } from "../../../../src/operations/clients/talosctl.ts";
import { configurationProblem } from "../../../../src/operations/configuration/configuration-problem.ts";
import { etcdDiskProblem } from "../../../../src/operations/configuration/etcd-disk.ts";
import { checkCluster } from "../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../src/program/read/deployed.ts";
import { systemMountProblem } from "../../../../src/talos/config/checks/system-mounts.ts";
import { fleet } from "../../../support/fleet.ts";
import { platformConfig } from "../../../support/platform.ts";
import { testCluster, testShared } from "../../../support/site.ts";
import { stateWithObjects } from "../../../support/stored-state.ts";
import { check, deploy } from "../../program/plan/images/site.ts";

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
    assert.match(check(site(1), {}, deployedIn(StoredResources.none)).problems.join(), finding);
    const { problems, plan } = check(site(3), {}, deploy(site(1)));
    assert.deepEqual(problems, []);
    assert.match(String(plan.patchWarnings), finding);
  });

  it("cannot move the data of etcd to an empty disk, but can name its disk differently", async () => {
    const talosctl = {
      disks: async () => [
        { dev_path: "/dev/sdb", symlinks: ["/dev/disk/by-id/fast"] },
        { dev_path: "/dev/sdc" },
        { dev_path: "/dev/sdd", symlinks: ["/dev/disk/by-label/Photos"] },
      ],
      volumes: async () => [
        { disk: "/dev/sdb", format: "xfs", index: 1 },
        { disk: "/dev/sdc", format: "" },
        { disk: "/dev/sdd", format: "" },
      ],
      partitionedDisks: async () => ["/dev/sdb"],
    } as unknown as Talosctl;
    const text = JSON.stringify(disk("/var/lib/etcd"));
    const node = { name: "a", role: "controlplane", address: "" } as const;
    const moveTo = (device: string) => etcdDiskProblem(node, text, text.replace("/dev/sdb", device), talosctl);
    assert.match((await moveTo("/dev/sdc")) ?? "", /^etcd would start without its data, which is on \/dev\/sdb/);
    assert.match((await moveTo("/dev/sdd")) ?? "", /because \/dev\/sdd contains an unknown file system;/);
    assert.equal(await moveTo("/dev/disk/by-id/fast"), undefined);
  });

  for (const settings of [{}, { crossplane: true, writeAs: "tenant-cluster" }]) {
    it(`is only refused if it is new to a downstream cluster, with ${JSON.stringify(settings)}`, () => {
      const shared = { ...testShared(), releases: readStackFiles(fleet).shared.releases };
      const plan = (patches: object[], deployed?: Deployed) => {
        const downstream = { clusters: { dev: { id: 2, patches } }, ...settings };
        const sol = testCluster(platformConfig(downstream, { crossplane: true }));
        return checkCluster("sol", { shared, clusters: { sol } }, { deployed });
      };
      const stateWith = (patches: object[]): Deployed => {
        const objects = repositoryObjects(plan(patches).plan?.downstream);
        return {
          ...deployedIn(StoredResources.none),
          resources: stateWithObjects(objects),
        };
      };
      const mount = [disk("/var/lib/etcd")];
      const refused = (deployed: Deployed) =>
        plan(mount, deployed).problems.flatMap(({ path, message }) => (message.startsWith("hides") ? path : []));
      const path = "orrery:cluster.downstream.clusters.dev.patches[0].machine.disks[0].partitions[0].mountpoint";
      assert.deepEqual(refused(deployedIn(StoredResources.none)), [path]);
      assert.deepEqual(refused(stateWith([])), [path]);
      assert.deepEqual(refused(stateWith(mount)), []);
      assert.deepEqual(refused({ ...deployedIn(StoredResources.none), hasSecrets: true }), []);
    });
  }
});
