import assert from "node:assert/strict";
import { siteBackup } from "../../../../config/backup.ts";
import { types } from "../../../../facts/resource-types.ts";
import { requireOwnSecrets, requireUnreachable } from "../../../../fleet/recover/rehearsal.ts";
import type { ExportedState } from "../../../../fleet/state/format.ts";
import { serveHttp } from "../../../../lab/loopback.ts";
import { ProxmoxApi } from "../../../../machines/proxmox/api.ts";
import { hostList } from "../../../../machines/proxmox/stored-groups.ts";
import { rehearsalVariable } from "../../../../operations/backup/rehearsal.ts";
import { type Machines, requireBegunDeletion } from "../../../../operations/nodes/delete-machines.ts";
import { rehearsalProblem } from "../../../../stacks/checks/rehearsal.ts";
import { planCluster } from "../../../../stacks/plan/plan.ts";
import { ownBackupSettings } from "../../../support/backup-settings.ts";
import { freePort } from "../../../support/ports.ts";
import { testCluster, testShared } from "../../../support/site.ts";

describe("the guards of recover", () => {
  const env = { PROXMOX_VE_API_TOKEN: "token" };
  let host: { url: string; close: () => void };
  let status: string;

  beforeEach(async () => {
    status = "running";
    host = await serveHttp(
      ({ url = "" }, response) => {
        const replies: Record<string, object> = {
          nodes: [{ node: "a", status: "online" }],
          resources: [{ type: "qemu", vmid: 102_011, node: "a", name: "lunacp01" }],
          current: { status },
        };
        response.end(JSON.stringify({ data: replies[url.replace(/.*\/|\?.*/g, "")] ?? {} }));
      },
      await freePort(),
    );
  });
  afterEach(() => {
    host.close();
    delete process.env[rehearsalVariable];
  });

  it("keep a rehearsal from cleaning up a host of production that answers", async () => {
    const stateWith = (name: string): ExportedState => {
      const urn = `urn:pulumi:shared::orrery::${types.proxmoxProvider}::proxmox-${name}`;
      const outputs = { endpoint: host.url, ssh: hostList([name]) };
      return { deployment: { resources: [{ urn, type: types.proxmoxProvider, custom: true, outputs }] } };
    };
    const serverWith = (name: string) => ({ insecure: false, hosts: { [name]: { endpoint: host.url } } });
    await assert.rejects(requireUnreachable(stateWith("a"), serverWith("spare"), env), /would change a, because/);
    await requireUnreachable(stateWith("a"), serverWith("a"), env);
    await requireUnreachable(stateWith("other"), serverWith("a"), env);
  });

  it("refuse a rehearsal with secrets that only Pulumi Cloud opens", () => {
    const check = (type: string) => requireOwnSecrets("luna", { deployment: { secrets_providers: { type } } });
    assert.throws(() => check("service"), /give production's stacks a passphrase/);
    check("passphrase");
  });

  it("refuse a rehearsal whose job for etcd would get the key of the bucket", () => {
    const shared = { ...testShared(), backup: siteBackup.parse(ownBackupSettings) };
    const problemWith = (entry: object | boolean) => {
      const luna = testCluster({ id: 102, addons: { "talos-backup": entry } }, "luna");
      return rehearsalProblem(planCluster("luna", { shared, clusters: { luna } }));
    };
    assert.equal(problemWith({ existingSecrets: true }), undefined);
    process.env[rehearsalVariable] = "1";
    assert.match(problemWith({ existingSecrets: true }) ?? "", /talos-backup gets the bucket's key from another tool/);
    assert.deepEqual([problemWith(true), problemWith(false)], [undefined, undefined]);
  });

  it("only continue a deletion for new keys without new backups if a VM has stopped", async () => {
    const machines = {
      cluster: { name: "luna" },
      vms: [{ name: "lunacp01", vmId: 102_011, host: "a" }],
      api: async () => new ProxmoxApi({ insecure: false, hosts: { a: { endpoint: host.url } } }, env),
      log() {},
    } as unknown as Machines;
    await assert.rejects(requireBegunDeletion(machines), /all its VMs still run/);
    status = "stopped";
    await requireBegunDeletion(machines);
  });
});
