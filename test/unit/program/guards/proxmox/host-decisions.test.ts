import assert from "node:assert/strict";
import { RequestError } from "../../../../../src/model/request-error.ts";
import { hostDecisions } from "../../../../../src/program/guards/proxmox/host-decisions.ts";
import { check as planned } from "../../plan/images/site.ts";

const uploads = { "Datastore.AllocateTemplate": 1, "Datastore.Audit": 1 };
const older = { ...uploads, "Datastore.Allocate": 1 };
const csi = (more = {}) => ({
  "proxmox-csi": {
    settings: { url: "https://pve.example.net", storageClasses: [{ name: "lvm", storage: "lvm" }], ...more },
  },
});

/** Returns the accepted keys and the warnings, and the decisions. */
async function ask({ cluster = {}, edit = (_plan) => {}, account = "orrery@pve!pulumi", ...host }) {
  const { granted = uploads, content = "iso,backup", nextid = "9999" } = host;
  const { plan } = planned(cluster);
  edit(plan);
  const answers = {
    "/access/permissions?path=%2Fstorage%2Flocal": granted instanceof Error ? granted : { "/storage/local": granted },
    "/cluster/nextid?vmid=9999": nextid,
    "/nodes/pve/storage": [
      { storage: "local", content },
      { storage: "lvm", content: "images" },
    ],
  };
  const call = async (method, path) => {
    const answer = (method === "GET" && answers[path]) || new Error(`unexpected ${path}`);
    return answer instanceof Error ? Promise.reject(answer) : answer;
  };
  const warnings = [];
  const decisions = await hostDecisions({ call, account: async () => account }, plan, (text) => warnings.push(text));
  return { found: [...decisions.flatMap(({ accept }) => Object.keys(accept.set)), ...warnings], decisions };
}

describe("the reach of Orrery's own token on the image storage", () => {
  const asks = ["acceptRisks.token-reaches-local"];
  const table = [
    ["backups", {}, asks],
    ["VM disks", { content: "iso,images" }, asks],
    ["only the disks of VMs", { content: "iso,vm-vol" }, asks],
    ["saved VM states", { content: "iso,vm-state" }, asks],
    ["only the volumes of containers", { content: "iso,ct-vol" }, asks],
    ["container disks", { content: "iso,rootdir" }, asks],
    ["only images and templates", { content: "iso,vztmpl" }, []],
    ["a token of the current script", { granted: uploads }, []],
    ["an administrator", { granted: { ...older, "Permissions.Modify": 1 } }, []],
    ["an accepted risk", { cluster: { acceptRisks: { "token-reaches-local": true } }, granted: new Error("x") }, []],
    ["retiredImages: remove", { edit: ({ shared }) => Object.assign(shared, { retiredImages: "remove" }) }, []],
    ["an offline host", { edit: ({ shared }) => Object.assign(shared.proxmox.hosts.pve, { offline: true }) }, []],
    ["no VMs", { edit: ({ facts }) => Object.assign(facts, { nodes: [{}] }) }, []],
    ["pods with the same user", { cluster: { addons: csi({ tokenId: "orrery@pve!csi" }) }, nextid: used() }, []],
    ["pods with another user", { cluster: { addons: csi() }, nextid: used() }, asks],
    ["a host that is down", { granted: new RequestError("down", { code: "ETIMEDOUT" }) }, []],
    [
      "a failed request",
      { granted: new Error("down") },
      ["cannot check whether the token can delete backups on local: down"],
    ],
  ];
  for (const [name, given, expected] of table)
    it(`with ${name}`, async () => assert.deepEqual((await ask({ granted: older, ...given })).found, expected));

  it("names what is reached, and the commands for that account", async () => {
    const [{ risk, fix }] = (await ask({ granted: older, content: "images,backup" })).decisions;
    assert.match(risk, /^orrery@pve!pulumi can read and delete the backups and VM disks on local,/);
    assert.match(fix, /tokens --token-id 'orrery@pve!pulumi'` and then/);
    assert.match(fix, /`pveum acl delete \/storage\/local --users '?orrery@pve'? --roles OrreryImages` on pve,/);
    assert.match((await ask({ granted: older, account: "me@pve" })).decisions[0].fix, /tokens` and then/);
  });
});

function used() {
  return new RequestError("VM 9999 already exists", { status: 400 });
}

describe("the VM ID of the volumes of proxmox-csi", () => {
  const cluster = { addons: csi() };
  const node = ({ facts }) => facts.nodes.push({ vm: { host: "pve", vmId: 9999 } });
  const table = [
    ["is free", {}, ["acceptRisks.vm-9999-free"]],
    ["is used", { nextid: used() }, []],
    ["is forbidden for new guests", { nextid: new Error("400 vmid: guest ID 9999 was used before") }, []],
    ["is free without such volumes", { cluster: {} }, []],
    ["is planned for a node", { edit: node }, []],
    ["is accepted", { cluster: { ...cluster, acceptRisks: { "vm-9999-free": true } }, nextid: new Error("x") }, []],
    [
      "is unknown",
      { nextid: new Error("down") },
      ["cannot check whether the VM ID 9999 is reserved for proxmox-csi: down"],
    ],
  ];
  for (const [name, given, expected] of table)
    it(name, async () => assert.deepEqual((await ask({ cluster, ...given })).found, expected));

  it("is reserved with the printed command", async () => {
    assert.match((await ask({ cluster })).decisions[0].fix, /^run `qm create 9999 --name .*` on pve$/);
  });
});
