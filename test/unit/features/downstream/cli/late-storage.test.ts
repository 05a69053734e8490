import assert from "node:assert/strict";
import type { Get } from "../../../../../src/cli/doctor/findings.ts";
import { checkStorages } from "../../../../../src/cli/doctor/hosts.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

describe("`doctor` with the boot image of downstream VMs on a file server", () => {
  async function check(type: string, options: object | undefined, hosts = ["pve01", "pve02"]) {
    const sol = testCluster({
      addons: { "cert-manager": true, "cluster-api-operator": true, sveltos: true },
      downstream: { proxmox: { url: "https://pve01.example.net:8006", hosts }, clusters: { media: { id: 1 } } },
    });
    const files = { shared: testShared(), clusters: { sol } };
    const answers: Record<string, unknown> = {
      "/nodes/pve02/storage": [
        { storage: "backups", type: "nfs" },
        { storage: "files", type, content: "iso", enabled: 1, active: 1, shared: 1 },
      ],
      "/nodes/pve02/config": options,
    };
    const get = (async (path) => answers[path] ?? assert.fail("403")) as Get;
    return checkStorages({ files, plans: { sol: planCluster("sol", files) } }, get, ["pve02"], []);
  }

  it("warns until the host delays its VMs", async () => {
    assert.deepEqual(await check("nfs", {}), [
      {
        severity: "warning",
        message:
          "after a power failure, downstream VMs on pve02 stay off if storage files with their boot image starts later than the host",
        fix: "run `pvenode config set --startall-onboot-delay 300` on pve02",
      },
    ]);
    assert.deepEqual(await check("nfs", { "startall-onboot-delay": "300" }), []);
  });

  it("says if it cannot read the delay", async () => {
    assert.match((await check("cifs", undefined))[0]?.fix ?? "", /unless it has a delay already/);
  });

  it("accepts Ceph, and a host without downstream VMs", async () => {
    assert.deepEqual([await check("cephfs", {}), await check("nfs", {}, ["pve01"])], [[], []]);
  });
});
