import assert from "node:assert/strict";
import { Provider } from "@muhlba91/pulumi-proxmoxve/provider.js";
import { messageOf } from "../../../../../src/model/message.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import {
  checkForeignVms,
  checkLostResources,
  checkUsedGroups,
  keepUnknownImages,
  neededFiles,
  type Proxmox,
  problemOfUsers,
} from "../../../../../src/program/guards/shared/dependent-clusters.ts";
import { checkSharedPlan } from "../../../../../src/program/guards/shared-guards.ts";
import { obey } from "../../../../support/findings.ts";
import { apiWith, testGuard } from "../../../../support/guards.ts";
import { logged } from "../../../../support/logged.ts";
import { runMocked } from "../../../../support/mocks.ts";
import { testCluster, testShared } from "../../../../support/site.ts";
import { stateOf } from "../../../../support/stored-state.ts";
import { lines, table } from "../../../../support/tables.ts";

const vm = (vmId: number, name: string, ...tags: string[]) => ({
  vmId,
  name,
  nodeName: "pve01",
  status: "running",
  template: false,
  tags,
});
const lunacp01 = vm(102_011, "lunacp01", "controlplane", "luna", "talos");
const terracp01 = vm(103_011, "terracp01", "controlplane", "talos", "terra");
const foreign = vm(200, "home-1", "controlplane", "home", "talos");
const descriptions: Record<string, string | undefined> = {
  102011: "control plane of cluster luna",
  103011: "control plane of cluster terra (development); owner: platform\nNotes of the user",
  103021: "worker of pool wk of cluster terra",
  200: "Managed by Terraform",
  201: undefined,
};
const api = {
  async call(_method: string, path: string) {
    if (path === "/nodes" || path.startsWith("/cluster/resources")) return [];
    if (path.startsWith("/access/permissions")) return { "/vms": { "VM.Audit": 1 } };
    const [, vmId = ""] = /^\/nodes\/pve01\/qemu\/(\d+)\/config$/.exec(path) ?? [];
    if (!(vmId in descriptions)) throw new Error("595 No route to host");
    return { description: descriptions[vmId] };
  },
} as Proxmox["api"];
const cdrom = { fileId: "local:iso/talos.iso" };
const clusters = { luna: testCluster({ id: 102 }, "luna"), sol: testCluster({ id: 101 }) };

const urnInApp = (name: string, ...chain: string[]) =>
  urnOf({ project: "orrery", stack: "app" }, [types.cluster, types.talosCluster, ...chain], name);
/** State of the stack `app`, whose program defines the cluster terra. */
const ofProgram = {
  [urnInApp("terra")]: { type: types.talosCluster, outputs: {} },
  [urnInApp("terracp01", types.vm)]: { type: types.vm, outputs: { vmId: 103_011, nodeName: "attic", cdrom } },
};

/** Runs a check with these VMs and these deployed stacks. */
async function checked(
  check: (proxmox: Proxmox) => Promise<string | undefined>,
  vms: object[],
  deployed: string[] = [],
): Promise<string | undefined> {
  const { result } = await runMocked(
    () => check({ groups: [{ hosts: [], suffix: "", provider: new Provider("proxmox", {}) }], api }),
    {},
    "shared",
    {
      "proxmoxve:index/getVmsLegacy:getVmsLegacy": () => ({ vms }),
      "proxmoxve:index/getContainersLegacy:getContainersLegacy": () => ({ containers: [] }),
      "pulumi:pulumi:readStackResourceOutputs": ({ stackName }) => {
        const stack = String(stackName).split("/").at(-1) ?? "";
        // Error of the engine in the format of gRPC.
        if (stack === "locked") throw Object.assign(new Error(), { details: "incorrect passphrase" });
        if (!deployed.includes(stack)) throw Object.assign(new Error(), { details: `unknown stack "${stackName}"` });
        if (stack === "app") return { outputs: ofProgram };
        return { outputs: { "urn:pulumi:x": { type: "talos:machine/secrets:Secrets", outputs: { cdrom } } } };
      },
    },
  );
  return result;
}

describe("clusters that use the stack shared", () => {
  const problem = (vms: object[], deployed?: string[]) =>
    checked((proxmox) => problemOfUsers(clusters, proxmox), vms, deployed);

  it("include those with resources in their state", async () => {
    assert.equal(
      await problem([lunacp01], ["sol", "luna"]),
      'stack "shared" is used by luna, sol; destroy these clusters first',
    );
  });

  it("are found by their VMs if their stack files are missing", async () => {
    assert.equal(
      await problem([lunacp01, terracp01, vm(100, "web")], ["luna"]),
      'stack "shared" is used by luna, clusters without a stack file (VMs terracp01); restore the missing stack files unless a program defines their clusters, then destroy these clusters first; to keep a VM whose cluster is gone, remove its tag `talos`',
    );
  });

  it("exclude a VM that has lost its tag", async () => {
    assert.equal(await problem([{ ...terracp01, tags: ["controlplane", "terra"] }]), undefined);
  });

  it("keep the images of former releases if their stack files are missing", async () => {
    const files = { shared: testShared({ retiredImages: "remove" }), clusters };
    const images = (...vms: object[]) =>
      checked(async (proxmox) => (await keepUnknownImages(files, proxmox, ["luna"])).retiredImages, vms, ["luna"]);
    assert.equal(await images(lunacp01, vm(100, "web"), foreign), "remove");
    assert.equal(await images(lunacp01, terracp01), "keep");
  });

  it("only keep the images that they need if a program defines them", async () => {
    const files = { shared: testShared({ retiredImages: "remove" }), clusters };
    const images = async (proxmox: Proxmox) => {
      const { retiredImages } = await keepUnknownImages(files, proxmox, ["app"]);
      return [retiredImages, ...(await neededFiles(clusters, proxmox, ["app"]))].join();
    };
    assert.equal(await checked(images, [terracp01], ["app"]), `remove,${cdrom.fileId}`);
    assert.equal(await checked(images, [terracp01]), "keep");
  });

  it("can need any image if the drives cannot be read", async () => {
    const silent = { call: () => Promise.reject(new Error("timeout")) };
    assert.equal(
      await checked((proxmox) => neededFiles(clusters, { ...proxmox, api: silent }, []), [], ["luna"]),
      undefined,
    );
  });

  it("keep a host with its own endpoint if a program defines them", async () => {
    const groups = { former: [{ api: { hosts: ["attic"] } }] };
    const check = () => checkUsedGroups({ shared: testShared(), clusters }, groups, ["app"]).then(obey);
    await assert.rejects(
      checked(check, [], ["app"]),
      /attic is no longer in proxmox.hosts, but still has the VMs of terracp01/,
    );
  });

  it("get a warning about such a host if their state cannot be read", async () => {
    const groups = { former: [{ api: { hosts: ["attic"] } }] };
    const check = () => checkUsedGroups({ shared: testShared(), clusters }, groups, ["locked", "new"]).then(obey);
    assert.deepEqual(await checked(check, []), [
      `cannot read the state of stack "locked" to check for VMs on attic; if it has any, keep their hosts in proxmox.hosts, or they lose their boot images and the data center's firewall`,
    ]);
  });

  it("do not include destroyed ones, or those of other tools", async () => {
    assert.equal(await problem([vm(100, "web"), foreign]), undefined);
  });

  it("prevent the creation of a second shared stack from an empty state", async () => {
    const refusal = (vms: object[]) =>
      checked(async (proxmox) => {
        await checkForeignVms(clusters, ["luna", "sol", "terra", "home"], proxmox).then(obey);
        return "accepted";
      }, vms);
    assert.equal(await refusal([vm(102_011, "web"), foreign]), "accepted");
    assert.equal(await refusal([vm(103_021, "marswk01", "mars", "talos")]), "accepted", "a cluster of another site");
    // A program defines the cluster of this stack.
    await assert.rejects(refusal([terracp01]), /VMs of clusters exist \(terracp01\), but the state/);
    await assert.rejects(refusal([lunacp01]), {
      message:
        'VMs of clusters exist (lunacp01), but the state of stack "shared" is empty: wrong backend? `pulumi whoami --verbose` shows the backend in use; log in to the one that has the state, rebuild a lost state with `npx orrery import <cluster>`, or delete the VMs on their hosts if they are not needed',
    });
  });

  const unknownVms: [what: string, guest: ReturnType<typeof vm>, isKept: boolean][] = [
    ["a control plane of Orrery", terracp01, true],
    ["a worker of Orrery", vm(103_021, "terrawk01", "talos", "terra", "worker"), true],
    ["a downstream machine", vm(103_500, "media-abcde", "media", "orrery-template", "talos", "worker"), true],
    ["a Talos VM that cannot be read", vm(300, "silent", "talos"), true],
    ["a Talos VM of another tool", foreign, false],
    ["a Talos VM without a description", vm(201, "home-2", "talos", "worker"), false],
    ["a VM template", vm(103_400, "talos-v1-13-9", "orrery-template", "v1.13.9"), false],
  ];
  for (const [what, guest, isKept] of unknownVms) {
    it(`${isKept ? "keep" : "do not keep"} a host with ${what} that no stack file names`, async () => {
      const zone = {
        type: "proxmoxve:sdn/zone/evpn:Evpn",
        outputs: { resourceId: "evpnz1", nodes: ["pve01", "pve02"] },
      };
      const shared = testShared({ sdn: { peers: ["10.255.0.1"] } });
      const { pve01: _, ...hosts } = shared.proxmox.hosts;
      const files = { shared: { ...shared, proxmox: { ...shared.proxmox, hosts } }, clusters: {} };
      const refusal = (proxmox: Proxmox) =>
        checkLostResources(stateOf({ zone }), files, proxmox, [])
          .then(obey)
          .then(() => undefined, messageOf);
      const message = `VMs on pve01 would lose their network (${guest.name}); deploy their clusters first, which moves them: pulumi up -s <stack>`;
      assert.equal(await checked(refusal, [guest]), isKept ? message : undefined);
    });
  }

  it("keep the boot image on a removed host for a program's cluster, with or without its stack file", async () => {
    const state = { image: { type: types.downloadedFile, outputs: { nodeName: "pve01", datastoreId: "local" } } };
    const files = { shared: { proxmox: { hosts: {}, storages: { local: { shared: false } } } }, clusters: {} };
    const ide0 = `local:iso/talos-v1.11.5-${"a".repeat(64)}-nocloud-amd64.iso,media=cdrom`;
    const replies = {
      "/nodes": [],
      "/cluster/resources?type=vm": [{ type: "qemu", vmid: 103_011, node: "pve01", tags: "talos;terra" }],
      "/nodes/pve01/qemu/103011/config?current=1": { ide0 },
    };
    const live = { call: async (method: string, path: string) => replies[path] ?? api.call(method, path) };
    for (const [stacks, client] of [
      [["app"], api],
      [[], live],
    ]) {
      const refusal = (proxmox: Proxmox) =>
        checkLostResources(stateOf(state), files, { ...proxmox, api: client }, stacks)
          .then(obey)
          .then(() => "accepted", messageOf);
      assert.match(await checked(refusal, [terracp01], stacks), /would lose their boot image \(terracp01\)/);
    }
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
        async (proxmox) => {
          await checkLostResources(stateOf(state), files, proxmox, [])
            .then(obey)
            .catch(({ message }) => assert.fail(message));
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
      "VMs on pve01, pve02 would lose their network (lunacp01); restore `zone: evpnz1` under `sdn`",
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

describe("the guards of the stack shared", () => {
  const zone = { type: types.sdnZone, outputs: { resourceId: "evpnz1", nodes: ["pve01"] } };
  function up({ state = { zone }, sdn = {}, vms = [], former = [], controllers = [] }) {
    const files = {
      shared: testShared({ sdn }),
      clusters: { luna: testCluster({ id: 102, network: { mode: "sdn" } }, "luna") },
    };
    const context = { state: stateOf(state), api: apiWith({ controllers }) };
    const options = { mode: { kind: "up" }, caller: {} };
    return checked(
      (proxmox) => checkSharedPlan(files, ["luna", "app"], { ...proxmox, former }, context, options),
      vms,
      ["app"],
    );
  }

  testGuard("foreign-vms", /wrong backend/, (isHarmful) => up({ state: {}, vms: [isHarmful ? lunacp01 : foreign] }));
  testGuard("used-hosts", /still has the VMs of terracp01/, (isHarmful) =>
    up({ former: [{ api: { hosts: [isHarmful ? "attic" : "cellar"] } }] }),
  );
  testGuard("used-resources", /would lose their network/, (isHarmful) =>
    up({ sdn: { zone: "prod" }, vms: [isHarmful ? lunacp01 : foreign] }),
  );
  testGuard("foreign-controller", /Orrery did not create it/, (isHarmful) =>
    up({ controllers: [{ controller: isHarmful ? testShared().sdn.controller : "bgp" }] }),
  );
});

describe("a change of the stack shared", () => {
  const [renamed, inZone] = ["vlan", "sdn"].map((mode) => ({
    app2: { ...clusters.luna, name: "luna", network: { ...clusters.luna.network, mode } },
  }));
  const zone = (nodes?: string[]) => ({ type: types.sdnZone, outputs: { resourceId: "z1", nodes } });
  const image = (datastoreId: string, type = types.downloadedFile) => ({
    type,
    outputs: { nodeName: "pve01", datastoreId },
  });
  const storages = { local: { shared: false } };
  const site = (hosts: object, sdn?: object) => ({ sdn, proxmox: { hosts, storages } });
  const [kept, other] = [{ pve01: {} }, { zone: "z2" }];
  const silent = { groups: [{ silence: "timeout", hosts: [] }] };
  table(
    "takes nothing from VMs",
    ({ state, shared, vms = [lunacp01], all = renamed, changes }) =>
      checked(
        (proxmox) => checkLostResources(stateOf(state), { shared, clusters: all }, { ...proxmox, ...changes }, []),
        vms,
        ["app2"],
      ).then(lines),
    [
      [
        "and needs no answer if it removes nothing",
        { state: { image: image("local") }, shared: site(kept), changes: silent },
        [],
      ],
      ["if the zone has no list of hosts", { state: { zone: zone() }, shared: site({}) }, []],
      [
        "not with the zone of a cluster that has another name than its stack",
        { state: { zone: zone(["pve01"]) }, shared: site(kept), all: inZone },
        /network \(lunacp01\); restore `zone: z1` under `sdn`$/,
      ],
      [
        "if Proxmox VE itself keeps the zone of an unknown cluster",
        { state: { zone: zone(["pve01"]) }, shared: site(kept, other), vms: [terracp01] },
        [],
      ],
      ["if that cluster uses no zone", { state: { zone: zone(["pve01"]) }, shared: site({}, { zone: "z1" }) }, []],
      [
        "not with an image",
        { state: { image: image("local"), zone: zone() }, shared: site({}, other) },
        /boot image \(lunacp01\); deploy their clusters first/,
      ],
      [
        "not with the image of an unknown cluster",
        { state: { image: image("local"), zone: zone() }, shared: site({}, other), vms: [terracp01] },
        /boot image \(terracp01\)/,
      ],
      [
        "if the image is on a shared storage",
        { state: { image: image("local") }, shared: { proxmox: { hosts: {}, storages: { local: { shared: true } } } } },
        [],
      ],
      ["if its storage is unknown", { state: { image: image("gone") }, shared: site({}) }, []],
      ["if the resource is not an image", { state: { image: image("local", types.vm) }, shared: site({}) }, []],
    ],
  );

  it("keeps an image that is in one of several drives", async () => {
    const outputs = {
      [urnInApp("a")]: { outputs: { cdrom } },
      [urnInApp("b")]: { outputs: { cdrom: { fileId: "nas:iso/a.iso" } } },
    };
    const functions = {
      "pulumi:pulumi:readStackResourceOutputs": () => ({ outputs }),
      "proxmoxve:index/getVmsLegacy:getVmsLegacy": () => ({ vms: [lunacp01] }),
      "proxmoxve:index/getContainersLegacy:getContainersLegacy": () => ({ containers: [] }),
    };
    const check = () => {
      const groups = [{ hosts: [], suffix: "", provider: new Provider("proxmox", {}) }];
      return checkLostResources(
        stateOf({ image: image("local") }),
        { shared: site({}), clusters: renamed },
        { groups, api },
        [],
      );
    };
    const { result } = await runMocked(check, {}, "shared", functions);
    assert.match(lines(result).join(), /would lose their boot image/);
  });

  table(
    "in an empty state is allowed",
    ([stacks, vms, changes]) =>
      checked((proxmox) => checkForeignVms(renamed, stacks, { ...proxmox, ...changes }), vms).then(lines),
    [
      ["without clusters, and without an answer", [[], [], silent], []],
      ["without their VMs", [["app2"], [foreign]], []],
      ["not beside a cluster that has another name than its stack", [["app2"], [lunacp01]], /exist \(lunacp01\)/],
    ],
  );

  table(
    "may drop an endpoint",
    ([hosts, former]) =>
      checked(
        () => checkUsedGroups({ shared: site(hosts), clusters: {} }, { former: [{ api: { hosts: former } }] }, ["app"]),
        [],
        ["app"],
      ).then(lines),
    [
      ["whose hosts stay", [{ attic: {} }, ["attic"]], []],
      ["whose hosts have no VMs", [{}, ["cellar"]], []],
    ],
  );

  const unreadable = apiWith({
    permissions: { "/vms": { "VM.Audit": 1 } },
    resources: [{ type: "qemu", vmid: 300, node: "pve01" }],
    config: new Error("timeout"),
  });
  table(
    "deletes former images",
    async ({ retiredImages = "remove", vms = [], changes, stacks = [] }) => {
      let result: string;
      const check = async (proxmox: Proxmox) => {
        const files = { shared: { retiredImages }, clusters: renamed };
        result = (await keepUnknownImages(files, { ...proxmox, ...changes }, stacks)).retiredImages;
      };
      const warnings = await logged(() => checked(check, vms, ["app2"]));
      return [result, ...warnings];
    },
    [
      ["beside known VMs and unrelated stacks", { vms: [lunacp01], stacks: ["other"] }, ["remove"]],
      ["not by default, which needs no answer", { retiredImages: "keep", changes: silent }, ["keep"]],
      ["not beside an unknown cluster", { vms: [terracp01] }, /^keep\nwarning: .*without a stack file .*\(terracp01\)/],
      [
        "not beside a VM that cannot be read",
        { changes: { api: unreadable } },
        /^keep\nwarning: .*VM 300 cannot be read/,
      ],
    ],
  );

  const published = (file: string) => ({
    [urnInApp("terracp01", types.configurationApply)]: {
      type: types.configurationApply,
      outputs: { node: "192.0.2.11" },
    },
    [urnOf({ project: "orrery", stack: "x" }, [types.stack], "orrery-x")]: {
      type: types.stack,
      outputs: { release: { talos: "v1.13.9", kubernetes: "1.35.0", published: file && { fileIds: { pve01: file } } } },
    },
  });
  table(
    "keeps the image of a deployed release",
    async ([all, stacks, file = "local:iso/old.iso"]) => {
      const functions = { "pulumi:pulumi:readStackResourceOutputs": () => ({ outputs: published(file) }) };
      return (await runMocked(() => neededFiles(all, { api }, stacks), {}, "shared", functions)).result;
    },
    [
      [
        "for a cluster that waits for another one",
        [{ luna: { ...clusters.luna, after: "sol" } }, []],
        ["local:iso/old.iso"],
      ],
      ["for a cluster that a program defines", [{}, ["app"]], ["local:iso/old.iso"]],
      ["not for any other", [{ luna: clusters.luna }, ["luna"]], []],
      ["not if it has none", [{}, ["app"], null], []],
    ],
  );
});
