import assert from "node:assert/strict";
import { Provider } from "@muhlba91/pulumi-proxmoxve/provider.js";
import { describe, it } from "mocha";
import {
  keepUnknownImages,
  problemOfUsers,
  refuseForeignVms,
  refuseLostResources,
} from "../../../../stacks/shared/dependent-clusters.ts";
import { runMocked } from "../../../support/mocks.ts";
import { testCluster, testShared } from "../../../support/site.ts";

const vm = (vmId: number, name: string, ...tags: string[]) => ({
  vmId,
  name,
  nodeName: "pve01",
  status: "running",
  template: false,
  tags,
});
const lunacp01 = vm(102_011, "lunacp01", "controlplane", "luna", "talos");
const cdrom = { fileId: "local:iso/talos.iso" };
const clusters = { luna: testCluster({ id: 102 }, "luna"), sol: testCluster({ id: 101 }) };

/** Runs a check with these VMs and these deployed stacks. */
async function checked(
  check: (provider: Provider) => Promise<string | undefined>,
  vms: object[],
  deployed: string[] = [],
): Promise<string | undefined> {
  const { result } = await runMocked(() => check(new Provider("proxmox", {})), {}, "shared", {
    "proxmoxve:index/getVmsLegacy:getVmsLegacy": () => ({ vms }),
    "proxmoxve:index/getContainersLegacy:getContainersLegacy": () => ({ containers: [] }),
    "pulumi:pulumi:readStackResourceOutputs": ({ stackName }) => {
      const stack = String(stackName).split("/").at(-1) ?? "";
      // Error of the engine in the format of gRPC.
      if (!deployed.includes(stack)) throw Object.assign(new Error(), { details: `unknown stack "${stackName}"` });
      return { outputs: { "urn:pulumi:x": { type: "talos:machine/secrets:Secrets", outputs: { cdrom } } } };
    },
  });
  return result;
}

describe("clusters that use the stack shared", () => {
  const problem = (vms: object[], deployed?: string[]) =>
    checked((provider) => problemOfUsers(clusters, provider), vms, deployed);

  it("include those with resources in their state", async () => {
    assert.equal(
      await problem([lunacp01], ["sol", "luna"]),
      'stack "shared" is used by luna, sol; destroy these clusters first',
    );
  });

  it("are found by their VMs if their stack files are missing", async () => {
    assert.equal(
      await problem([lunacp01, vm(103_011, "terracp01", "talos", "terra"), vm(100, "web")], ["luna"]),
      'stack "shared" is used by luna, clusters without a stack file (VMs terracp01); restore the missing stack files, then destroy these clusters first',
    );
  });

  it("keep the images of former releases if their stack files are missing", async () => {
    const files = { shared: testShared({ retiredImages: "remove" }), clusters };
    const images = (...vms: object[]) =>
      checked(async (provider) => (await keepUnknownImages(files, provider)).retiredImages, vms, ["luna"]);
    assert.equal(await images(lunacp01, vm(100, "web")), "remove");
    assert.equal(await images(lunacp01, vm(103_011, "terracp01", "talos", "terra")), "keep");
  });

  it("do not include destroyed ones", async () => {
    assert.equal(await problem([vm(100, "web")]), undefined);
  });

  it("prevent the creation of a second shared stack from an empty state", async () => {
    const refusal = (vms: object[]) =>
      checked(async (provider) => {
        await refuseForeignVms(clusters, provider);
        return "accepted";
      }, vms);
    assert.equal(await refusal([vm(102_011, "web")]), "accepted");
    await assert.rejects(refusal([lunacp01]), {
      message:
        'VMs of clusters exist (lunacp01), but the state of stack "shared" is empty: wrong backend? `pulumi whoami --verbose` shows the backend in use; log in to the one that has the state, rebuild a lost state with `npm run fleet -- import`, or delete the VMs on their hosts if they are not needed',
    });
  });

  it("keep the zone of their VMs, and boot images in the drives of VMs", async () => {
    const file = { nodeName: "pve01", datastoreId: "local" };
    const state = {
      zone: { type: "proxmoxve:sdn/zone/evpn:Evpn", outputs: { resourceId: "evpnz1", nodes: ["pve01", "pve02"] } },
      image: { type: "proxmoxve:download/file:File", outputs: file },
    };
    const refusal = (
      mode: string,
      { storage = "local", ...sdn }: { storage?: string; zone?: string },
      host: string,
    ) => {
      const storages = {
        local: { content: ["iso"] },
        disks: { content: ["images"] },
        files: { shared: true, content: ["iso"] },
      };
      const proxmox = { hosts: { [host]: {} }, storages, diskStorage: "disks", imageStorage: "files" };
      const shared = testShared({ proxmox, sdn: { peers: ["10.255.0.1"], ...sdn } });
      const files = { shared, clusters: { luna: testCluster({ id: 102, network: { mode } }, "luna") } };
      file.datastoreId = storage;
      return checked(
        async (provider) => {
          await refuseLostResources(state, files, provider).catch(({ message }) => assert.fail(message));
          return "accepted";
        },
        [lunacp01],
        ["luna"],
      ).catch(({ message }) => message);
    };
    const moves = "deploy their clusters first, which moves them: pulumi up -s luna";
    assert.equal(await refusal("sdn", {}, "pve01"), "accepted");
    assert.equal(
      await refusal("sdn", { zone: "prod" }, "pve01"),
      "VMs on pve01, pve02 would lose their network (lunacp01); restore `sdn.zone: evpnz1`",
    );
    assert.equal(
      await refusal("sdn", { storage: "files" }, "pve02"),
      `VMs on pve01 would lose their network (lunacp01); ${moves}`,
    );
    assert.equal(await refusal("vlan", {}, "pve02"), `VMs on pve01 would lose their boot image (lunacp01); ${moves}`);
    assert.equal(await refusal("vlan", { storage: "files", zone: "prod" }, "pve02"), "accepted");
    assert.equal(await refusal("vlan", { storage: "disks" }, "pve02"), "accepted", "in no drive");
  });
});
