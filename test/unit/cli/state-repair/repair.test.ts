import assert from "node:assert/strict";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { EngineStack } from "../../../../src/cli/engine/engine.ts";
import type { DeploymentResource, ExportedState } from "../../../../src/cli/state/format.ts";
import { withEndpoints } from "../../../../src/cli/state-repair/endpoints.ts";
import { repair, withInterruptedUpdates } from "../../../../src/cli/state-repair/repair.ts";
import { settle } from "../../../../src/cli/state-repair/settle.ts";
import { identityOf } from "../../../../src/model/lost-objects.ts";
import { MemoryStack } from "../../../support/memory-state.ts";

function resource(type: string, name: string, inputs: Record<string, unknown>, id?: string): DeploymentResource {
  return { urn: `urn:pulumi:luna::orrery::${type}::${name}`, type, custom: true, inputs, ...(id ? { id } : {}) };
}

const vnet = resource("proxmoxve:sdn/vnet:Vnet", "luna-vnet", { resourceId: "vnet102", zone: "evpnz1" }, "vnet102");
const secret = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", ciphertext: "v1:x" };

describe("src/cli/state-repair: identities", () => {
  const table: [string, Record<string, unknown>, string | undefined][] = [
    ["proxmoxve:index/vmLegacy:VmLegacy", { vmId: 102011, nodeName: "pve01" }, "102011"],
    ["proxmoxve:sdn/vnet:Vnet", { resourceId: "vnet102", zone: "evpnz1" }, "vnet102"],
    ["proxmoxve:sdn/subnet:Subnet", { vnet: "vnet102", cidr: "10.102.0.0/24" }, "evpnz1-10.102.0.0-24"],
    ["proxmoxve:sdn/subnet:Subnet", { vnet: "vnet102", cidr: "fd00:102::/64" }, "evpnz1-fd00:102::-64"],
    ["proxmoxve:sdn/subnet:Subnet", { vnet: "vnet999", cidr: "fd00:102::/64" }, undefined],
    ["proxmoxve:sdn/zone/evpn:Evpn", { resourceId: "evpnz1" }, "evpnz1"],
    ["proxmoxve:sdn/controller/evpn:Evpn", { sdnControllerEvpnId: "evpnctl" }, "evpnctl"],
    ["proxmoxve:cluster/firewall/security/groupLegacy:GroupLegacy", { name: "luna" }, "luna"],
    ["proxmoxve:firewall/ipsetLegacy:IpsetLegacy", { name: "management", cidrs: [] }, "management"],
    ["proxmoxve:firewall/rulesLegacy:RulesLegacy", { rules: [] }, "rules/cluster"],
    ["proxmoxve:firewall/rulesLegacy:RulesLegacy", { nodeName: "pve01" }, "rules/node/pve01"],
    ["proxmoxve:firewall/rulesLegacy:RulesLegacy", { nodeName: "pve01", vmId: 102011 }, "rules/vm/102011"],
    ["proxmoxve:hardware/mapping/pci:Pci", { name: "igpu" }, "igpu"],
    [
      "proxmoxve:download/file:File",
      { datastoreId: "resources", contentType: "iso", fileName: "talos.iso" },
      "resources:iso/talos.iso",
    ],
    [
      "proxmoxve:index/fileLegacy:FileLegacy",
      { datastoreId: "local", contentType: "iso", sourceFile: { path: "a.iso", fileName: "b.iso" } },
      "local:iso/b.iso",
    ],
    [
      "proxmoxve:index/fileLegacy:FileLegacy",
      { datastoreId: "local", contentType: "iso", sourceFile: { path: ".orrery/images/a.iso" } },
      "local:iso/a.iso",
    ],
    ["proxmoxve:index/fileLegacy:FileLegacy", { datastoreId: "local", sourceFile: { path: "a.iso" } }, undefined],
    ["kubernetes:core/v1:Namespace", { metadata: { name: "cert-manager" } }, "cert-manager"],
    ["kubernetes:core/v1:Secret", { metadata: { name: "token", namespace: "csi" } }, "csi/token"],
    ["kubernetes:core/v1:Secret", { metadata: secret }, undefined],
    ["kubernetes:helm.sh/v3:Release", { name: "cilium", namespace: "kube-system" }, "kube-system/cilium"],
    ["kubernetes:helm.sh/v3:Release", { namespace: "kube-system" }, undefined],
    ["proxmoxve:sdn/applier:Applier", {}, undefined],
    ["talos:machine/configurationApply:ConfigurationApply", { node: "10.102.0.11" }, undefined],
    ["command:local:Command", { create: "true" }, undefined],
  ];
  for (const [type, inputs, id] of table) {
    it(`${type} ${JSON.stringify(inputs)} is ${id ?? "not looked up"}`, () => {
      assert.equal(identityOf(resource(type, "x", inputs), [vnet]), id);
    });
  }
});

describe("src/cli/state-repair: repair", () => {
  const vm = resource("proxmoxve:index/vmLegacy:VmLegacy", "lunacp01", { vmId: 102011, password: secret });
  const applier = resource("proxmoxve:sdn/applier:Applier", "luna-apply", {});

  function stateOf(resources: DeploymentResource[], pending: [DeploymentResource, string][]): ExportedState {
    return {
      version: 3,
      deployment: {
        manifest: { magic: "x" },
        resources,
        pending_operations: pending.map(([resource, type]) => ({ resource, type })),
      },
    };
  }

  it("adopts objects that may exist with their ID and inputs, and drops other operations", () => {
    const before = stateOf(
      [vnet],
      [
        [vm, "creating"],
        [applier, "creating"],
      ],
    );
    const { state, adopted, cleared } = repair(before);
    assert.deepEqual(state, {
      version: 3,
      deployment: {
        manifest: { magic: "x" },
        resources: [vnet, { ...vm, id: "102011", outputs: { ...vm.inputs, id: "102011" } }],
      },
    });
    assert.deepEqual(adopted, [{ urn: vm.urn, id: "102011" }]);
    assert.deepEqual(cleared, [{ urn: applier.urn, operation: "creating" }]);
  });

  it("drops interrupted updates and deletions, because the state contains the resource", () => {
    const existing = { ...vm, id: "102011" };
    for (const operation of ["updating", "deleting", "reading"]) {
      const { state, adopted, cleared } = repair(stateOf([existing], [[existing, operation]]));
      assert.deepEqual(state.deployment?.resources, [existing]);
      assert.equal("pending_operations" in (state.deployment ?? {}), false);
      assert.deepEqual(adopted, []);
      assert.deepEqual(cleared, [{ urn: vm.urn, operation }]);
    }
  });

  it("returns VMs whose update failed, because the state contains the planned values", () => {
    const failed = { ...vm, id: "102011", initErrors: ["403 Permission check failed"] };
    const release = {
      ...resource("kubernetes:helm.sh/v3:Release", "luna-web", {}, "apps/web"),
      initErrors: ["timeout"],
    };
    assert.deepEqual(repair(stateOf([failed, release, vnet], [])).outdated, [vm.urn]);
  });

  it("repeats interrupted updates of Kubernetes objects and releases", () => {
    const release = resource("kubernetes:helm.sh/v3:Release", "luna-web", { name: "web" }, "apps/web");
    const { state } = repair(withInterruptedUpdates(stateOf([vnet, release], [[release, "updating"]])));
    assert.deepEqual(state.deployment?.resources, [
      vnet,
      { ...release, initErrors: ["its last update was interrupted"] },
    ]);
  });

  it("refreshes an object in Proxmox VE whose update was interrupted, until that succeeds or it is offline", () => {
    for (const each of [vm, vnet]) {
      const { state, outdated } = repair(withInterruptedUpdates(stateOf([each], [[each, "updating"]])));
      assert.deepEqual([outdated, repair(state).outdated], [[each.urn], [each.urn]]);
      assert.deepEqual(withInterruptedUpdates(state, [each.urn]).deployment?.resources, [each]);
    }
  });

  it("keeps a replaced object, so that it is deleted after its replacement was adopted", () => {
    const type = "proxmoxve:download/file:File";
    const inputs = { datastoreId: "resources", contentType: "iso" };
    const old = resource(type, "stable", { ...inputs, fileName: "old.iso" }, "resources:iso/old.iso");
    const next = resource(type, "stable", { ...inputs, fileName: "new.iso" });
    const { state } = repair(stateOf([old], [[next, "creating"]]));
    assert.deepEqual(
      state.deployment?.resources?.map(({ id, delete: gone }) => [id, gone ?? false]),
      [
        ["resources:iso/old.iso", true],
        ["resources:iso/new.iso", false],
      ],
    );
  });

  it("restores the name of a partially created security group", () => {
    const type = "proxmoxve:cluster/firewall/security/groupLegacy:GroupLegacy";
    const half = resource(type, "luna-group", { name: "luna" }, "rule-123456");
    const { state, adopted } = repair(stateOf([half], []));
    assert.equal(state.deployment?.resources?.[0]?.id, "luna");
    assert.deepEqual(adopted, [{ urn: half.urn, id: "luna" }]);
  });

  it("does not change a state without pending operations", () => {
    const before = stateOf([vnet], []);
    const { adopted, cleared } = repair(before);
    assert.deepEqual([adopted, cleared], [[], []]);
    assert.deepEqual(repair({ version: 3 }).cleared, []);
  });

  it("replaces the endpoint of Proxmox VE, because a refresh uses the one in the state", () => {
    const provider = resource("pulumi:providers:proxmoxve", "proxmox", {
      endpoint: "https://pve01:8006",
      version: "8",
    });
    const state = stateOf([provider, vm], []);
    assert.equal(withEndpoints(state, { endpoint: "https://pve01:8006", insecure: false }), undefined);
    const [moved, ...others] =
      withEndpoints(state, { endpoint: "https://pve02:8006", insecure: false })?.deployment?.resources ?? [];
    assert.deepEqual([moved?.inputs, others], [{ endpoint: "https://pve02:8006", version: "8" }, [vm]]);
  });

  it("replaces a stored token by the variable of a host", () => {
    const state = stateOf([resource("pulumi:providers:proxmoxve", "proxmox", { apiToken: "old" })], []);
    const changed = withEndpoints(state, { insecure: false, hosts: { a: {} } }, { PROXMOX_VE_API_TOKEN_A: "new" });
    assert.deepEqual(changed?.deployment?.resources?.[0]?.inputs, {
      __internal: { envVarMappings: { PROXMOX_VE_API_TOKEN_A: "PROXMOX_VE_API_TOKEN" } },
    });
  });

  it("still adopts the objects of an interrupted run with another endpoint, although an import forgets them", async () => {
    const provider = resource("pulumi:providers:proxmoxve", "proxmox", { endpoint: "https://pve01:8006" });
    const settled = async (pending: [DeploymentResource, string][]) => {
      const stack = Object.assign(new MemoryStack(stateOf([provider], pending)), {
        notesFile: join(tmpdir(), `orrery-${process.pid}.pending.json`),
        refresh: async () => {},
      });
      const options = { onEvent: () => {}, signal: AbortSignal.timeout(1000) };
      const { adopted } = await settle(stack as unknown as EngineStack, options, {
        endpoint: "https://pve02:8006",
        insecure: false,
      });
      return [stack.stored.deployment?.resources?.[0]?.inputs?.endpoint, adopted];
    };
    assert.deepEqual(await settled([[vm, "creating"]]), ["https://pve02:8006", [vm.urn]]);
    assert.deepEqual(await settled([]), ["https://pve02:8006", []]);
  });
});

describe("entries for disks that a VM does not have", () => {
  const [system, data, lost] = [{ interface: "scsi0" }, { interface: "scsi2" }, { interface: null }];
  const repaired = (disks: unknown[], more = {}) => {
    const type = "proxmoxve:index/vmLegacy:VmLegacy";
    const vm = { urn: "vm", type, inputs: { disks }, outputs: { disks }, ...more };
    const { state, outdated } = repair({ deployment: { resources: [vm] } });
    const [{ inputs, outputs } = vm] = state.deployment?.resources ?? [];
    assert.deepEqual(inputs, outputs);
    return [outputs?.disks, outdated];
  };

  it("are removed from the end", () => {
    assert.deepEqual(repaired([system, lost, null]), [[system], ["vm"]]);
  });

  it("stay before another disk, whose volume the new disk would get, unless the VM is imported", () => {
    assert.deepEqual(repaired([system, lost, data]), [[system, lost, data], []]);
    assert.deepEqual(repaired([system, lost, data], { ignoreChanges: ["disks"] }), [[system, data], ["vm"]]);
  });

  it("include the volumes of pods, but not disks of a linked clone or of the host", () => {
    const at = (pathInDatastore: string) => ({ interface: "scsi1", pathInDatastore });
    const own = ["vm-800-disk-0", "base-9000-disk-0/vm-800-disk-1", "/dev/disk/by-id/ata-1"].map(at);
    assert.deepEqual(repaired([...own, at("9999/vm-9999-pvc-1.raw")]), [own, ["vm"]]);
    assert.deepEqual(repaired([system, at("vm-9999-pvc-1"), data]), [[system, {}, data], ["vm"]]);
  });
});
