import assert from "node:assert/strict";
import type { ExportedState } from "../../../../../../src/cli/state/format.ts";
import { siteBackup } from "../../../../../../src/config/backup.ts";
import { hostsVerdict, secretsVerdict } from "../../../../../../src/features/backups/cli/recover/rehearsal.ts";
import { rehearsalProblem } from "../../../../../../src/features/backups/guards/rehearsal-isolation.ts";
import {
  deleteMachines,
  type Machines,
  requireBegunDeletion,
  requireDeletableVms,
} from "../../../../../../src/features/backups/operations/restore/delete-machines.ts";
import { serveHttp } from "../../../../../../src/lab/loopback.ts";
import { types } from "../../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { rehearsalVariable } from "../../../../../../src/operations/snapshots/rehearsal.ts";
import { planCluster } from "../../../../../../src/program/plan/plan.ts";
import { ProxmoxApi } from "../../../../../../src/proxmox/api.ts";
import { volumeOwnerId } from "../../../../../../src/proxmox/pod-volumes.ts";
import { hostList } from "../../../../../../src/proxmox/stored-groups.ts";
import { ownBackupSettings } from "../../../../../support/backup-settings.ts";
import { apiWith, testGuard, toolReplies } from "../../../../../support/guards.ts";
import { freePort } from "../../../../../support/ports.ts";
import { testCluster, testShared } from "../../../../../support/site.ts";

describe("the guards of recover", () => {
  toolReplies();
  const env = { PROXMOX_VE_API_TOKEN: "token" };
  const net0 = "virtio=BC:24:11:10:20:11";
  let host: { url: string; close: () => void };
  let replies: Record<string, object>;
  let changes: string[];

  beforeEach(async () => {
    changes = [];
    replies = {
      nodes: [{ node: "a", status: "online" }],
      resources: [{ type: "qemu", vmid: 102_011, node: "a", name: "lunacp01" }],
      config: { net0 },
      storage: [],
      current: { status: "running" },
      status: { status: "stopped", exitstatus: "OK" },
    };
    host = await serveHttp(
      ({ url = "", method }, response) => {
        const last = url.replace(/.*\/|\?.*/g, "");
        if (method !== "GET") changes.push(`${method} ${last}`);
        const reply = replies[last];
        if (reply instanceof Error) return void response.writeHead(400).end(JSON.stringify({ message: reply.message }));
        if (last === "stop") replies.current = { status: "stopped" };
        response.end(JSON.stringify({ data: method === "GET" ? (reply ?? {}) : "UPID:a:1" }));
      },
      await freePort(),
    );
  });
  afterEach(() => {
    host.close();
    delete process.env[rehearsalVariable];
  });

  testGuard("rehearsal-hosts", /would change a, because/, async (isHarmful) => {
    const stateWith = (name: string): ExportedState => {
      const urn = `urn:pulumi:shared::orrery::${types.proxmoxProvider}::proxmox-${name}`;
      const outputs = { endpoint: host.url, ssh: hostList([name]) };
      return { deployment: { resources: [{ urn, type: types.proxmoxProvider, custom: true, outputs }] } };
    };
    const serverWith = (name: string) => ({ insecure: false, hosts: { [name]: { endpoint: host.url } } });
    if (isHarmful) return hostsVerdict(stateWith("a"), serverWith("spare"), env);
    return Promise.all(["a", "other"].map((name) => hostsVerdict(stateWith(name), serverWith("a"), env)));
  });

  testGuard("rehearsal-secrets", /give production's stacks a passphrase/, (isHarmful) =>
    secretsVerdict("luna", { deployment: { secrets_providers: { type: isHarmful ? "service" : "passphrase" } } }),
  );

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

  const machinesWith = (vmId = 102_011) =>
    ({
      cluster: { name: "luna", talos: "v1.13.9", nodes: [], talosconfig: async () => "" },
      vms: [{ name: "lunacp01", vmId, host: "a", macAddresses: ["bc:24:11:10:20:11"] }],
      deployed: { nodes: new Map(), resources: StoredResources.none },
      allowDataLoss: [],
      api: async () => new ProxmoxApi({ insecure: false, hosts: { a: { endpoint: host.url } } }, env),
      log() {},
    }) as unknown as Machines;

  testGuard("new-keys-resume", /all its VMs still run/, (isHarmful) => {
    if (!isHarmful) replies.current = { status: "stopped" };
    return requireBegunDeletion(machinesWith());
  });

  /** Checks that a refusal changes nothing, and that the VM is otherwise stopped and deleted. */
  async function remove(isRefused: boolean, vmId = 102_011): Promise<void> {
    await deleteMachines(machinesWith(vmId)).finally(() =>
      assert.deepEqual(changes, isRefused ? [] : ["POST stop", `DELETE ${vmId}`]),
    );
  }
  testGuard("new-keys-vms", /its VM is protected/, (isHarmful) => {
    replies.config = { net0, protection: Number(isHarmful) };
    return remove(isHarmful);
  });
  testGuard("new-keys-vms", /owns the volumes of proxmox-csi/, (isHarmful) => {
    const vmid = isHarmful ? volumeOwnerId : 100;
    replies.resources = [{ type: "qemu", vmid, node: "a", name: "lunacp01" }];
    return remove(isHarmful, vmid);
  });
  testGuard("new-keys-vms", /host a cannot be read/, (isHarmful) => {
    const silent = { hosts: [isHarmful ? "a" : "b"], call: () => Promise.reject(new Error("no route to host")) };
    const api = { groups: [silent, apiWith({ nodes: [{ node: "pve", status: "online" }] })] };
    return requireDeletableVms({ ...machinesWith(), api: async () => api });
  });

  for (const [says, harmful, harmless] of [
    [/forbids IDs that were used before/, { enforce: 1, unique: "1" }, { enforce: "0", unique: 1 }],
    [/only allows IDs from 100 to 102010/, { enforce: 1, upper: 102_011 }, { enforce: 1, upper: 102_012 }],
    [/only allows IDs from 102012 to 999999/, { enforce: "1", lower: "102012" }, { enforce: 1, lower: 102_011 }],
  ] as const) {
    testGuard("new-keys-vms", new RegExp(`its ID 102011: .*${says.source}; remove .enforce=1`), (isHarmful) => {
      replies.options = { "next-id": isHarmful ? harmful : harmless };
      return remove(isHarmful);
    });
  }
  testGuard("new-keys-vms", /only a token with Sys.Audit on . can read it/, (isHarmful) => {
    if (isHarmful)
      replies.nextid = new Error("guest ID 999999999 is not below the upper boundary 1000000 of the next-id range");
    return remove(isHarmful);
  });
  testGuard("new-keys-vms", /unknown whether a new VM can get its ID: .*no quorum/, (isHarmful) => {
    if (isHarmful) replies.options = new Error("no quorum");
    return remove(isHarmful);
  });

  testGuard("new-keys-vms", /would delete scsi3 .* attached by hand/, (isHarmful) => {
    replies.config = { net0, scsi3: `lvm:vm-${isHarmful ? 102_011 : 500}-disk-3,size=9G` };
    return remove(isHarmful);
  });
  testGuard("new-keys-vms", /does not have the node's MAC address/, (isHarmful) => {
    if (isHarmful) replies.config = { name: "lunacp01" };
    return remove(isHarmful);
  });

  testGuard("new-keys-vms", /host b is offline.*allowDataLoss: \[lunacp01\/volumes\]/, (isHarmful) => {
    replies.nodes.push({ node: "b", status: "offline" });
    replies.resources.push({ type: "qemu", vmid: 500, node: "b", name: "nas" });
    replies.config = { net0, efidisk0: "ceph:vm-102011-disk-0" };
    return requireDeletableVms({ ...machinesWith(), allowDataLoss: isHarmful ? [] : ["lunacp01/volumes"] });
  });

  for (const [what, config] of [
    ["restored", { net0, name: "lunacp01", smbios1: "uuid=1" }],
    ["cloned", { net0: "virtio=BC:24:11:00:00:01", smbios1: "uuid=1", name: "copy-of-lunacp01" }],
  ]) {
    it(`delete nothing while a ${what} VM has the old keys`, async () => {
      replies.resources = [{ type: "qemu", vmid: 777, node: "a", name: config.name }];
      replies.config = config;
      const machines = machinesWith();
      machines.vms[0].record = { uuid: "1", macAddress: "bc:24:11:10:20:11" };
      await assert.rejects(deleteMachines(machines), /VM 777 is a copy with the old keys/);
      assert.deepEqual(changes, []);
    });
  }

  it("continue a deletion once one VM is gone, and for bare metal", async () => {
    const machines = machinesWith();
    await requireBegunDeletion({ ...machines, vms: [...machines.vms, { name: "lunawk01", vmId: 102_021, host: "a" }] });
    await requireBegunDeletion({ ...machines, vms: [], api: assert.fail });
  });

  it("delete no other VM that has got the ID of a node", async () => {
    replies.resources = [{ type: "qemu", vmid: 102_011, node: "a", name: "web", tags: "luna" }];
    replies.config = { name: "web", tags: "luna", net0: "virtio=BC:24:11:00:00:01" };
    await deleteMachines(machinesWith());
    assert.deepEqual(changes, []);
  });
});
