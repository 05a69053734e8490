import assert from "node:assert/strict";
import { storageDecisions } from "../../../../../src/program/guards/proxmox/storage-reach.ts";
import { check as planned } from "../../plan/images/site.ts";

describe("the image storage that Cluster API's token needs", () => {
  async function check(
    content: Record<string, string>,
    { hosts = {}, access = {}, templates = [{}], shared = false } = {},
  ) {
    const warnings: string[] = [];
    const call = async (_method: string, path: string) => {
      if (path.includes("down")) throw new Error("no route to host");
      return Object.entries(content).map(([storage, types]) => ({ storage, content: types }));
    };
    const plan = {
      config: { ...planned({}).plan.config, downstream: { proxmox: { tokenId: "capmox@pve!capi", ...access } } },
      shared: {
        proxmox: { hosts: { down: {}, pve1: {}, ...hosts }, storages: { local: { shared } }, imageStorage: "local" },
      },
      downstream: { templates },
    };
    const decisions = await storageDecisions({ call } as never, plan as never, (text) => warnings.push(text));
    return { decisions, warnings };
  }
  const stock = { local: "iso,vztmpl,backup" };
  const nothing = { decisions: [], warnings: [] };

  it("needs a decision if it can hold backups or disks, although the first host is down", async () => {
    for (const [type, what] of Object.entries({ backup: "backups", images: "VM disks", rootdir: "container disks" })) {
      const { decisions } = await check({ local: `iso,${type}` });
      assert.match(decisions[0]?.risk ?? "", new RegExp(`can read and delete the ${what} on local,`));
    }
  });

  it("passes with only images and templates, if the risk is accepted, and without machines on Proxmox VE", async () => {
    assert.deepEqual(await check({ local: "iso,vztmpl,snippets", nas: "backup" }), nothing);
    assert.deepEqual(await check(stock, { access: { allowMixedImageStorage: true } }), nothing);
    assert.deepEqual(await check(stock, { templates: [] }), nothing);
  });

  it("is replaced by one of the same kind, wherever the stack file names it", async () => {
    const { decisions } = await check(
      { local: "iso", nas: "iso,backup" },
      { hosts: { pve2: { imageStorage: "nas" } } },
    );
    assert.deepEqual(decisions[0]?.fix.set, {
      "proxmox.storages.orrery-iso": { shared: false, content: ["iso"] },
      "proxmox.hosts.pve2.imageStorage": "orrery-iso",
    });
    assert.deepEqual((await check(stock, { shared: true })).decisions[0]?.fix.set, {
      "proxmox.storages.orrery-iso": { shared: true, content: ["iso"] },
      "proxmox.imageStorage": "orrery-iso",
    });
  });

  it("is fixed in the stack shared, and accepted in the cluster's", async () => {
    const [{ fix, accept }] = (await check(stock)).decisions;
    assert.deepEqual([fix.isShared, accept.set], [true, { "downstream.proxmox.allowMixedImageStorage": true }]);
  });

  it("is reported as unknown if no host answers", async () => {
    assert.deepEqual(await check(stock, { access: { hosts: ["down"] } }), {
      decisions: [],
      warnings: ["cannot check whether the image storage local also holds backups or disks: no route to host"],
    });
  });
});

describe("the storages of proxmox-csi", () => {
  async function check(content: Record<string, string>, storages: string[], more = {}, downstream?: object) {
    const storageClasses = storages.map((storage, index) => ({ name: `class${index}`, storage }));
    const csi = { "proxmox-csi": { settings: { url: "https://pve.example.net", storageClasses } } };
    const { plan } = planned({ ...(storages.length > 0 && { addons: csi }), ...more });
    if (downstream) {
      plan.config.downstream = { proxmox: {}, addons: {}, clusters: {} };
      plan.downstream = { templates: [], addons: { media: [{ name: "proxmox-csi", secrets: [{}], ...downstream }] } };
    }
    const call = async (_method: string, path: string) => {
      assert.match(path, /^\/nodes\/pve2?\/storage$/);
      return Object.entries(content).map(([storage, types]) => ({ storage, content: types }));
    };
    const warnings: string[] = [];
    const decisions = await storageDecisions({ call } as never, plan, (text) => warnings.push(text));
    return [...decisions.map(({ fix, accept }) => [/`(.*)`/.exec(String(fix))?.[1], accept.set]), ...warnings];
  }
  const content = { "nas.1": "iso,backup,images", lvm: "images,rootdir", local: "backup" };
  const decision = ["pvesm set nas.1 --content images,iso", { "acceptRisks.csi-backups-nas-1": true }];

  it("need one decision each if they can hold backups", async () => {
    assert.deepEqual(await check(content, ["lvm", "nas.1", "nas.1"]), [decision]);
  });

  it("include those of downstream clusters that get the token", async () => {
    const values = { storageClass: [{ storage: "nas.1" }] };
    assert.deepEqual(await check(content, [], {}, { values }), [decision]);
    assert.deepEqual(await check(content, [], {}, { values, secrets: [] }), []);
  });

  it("pass without backups, and if the risk is accepted", async () => {
    assert.deepEqual(await check(content, ["lvm"]), []);
    assert.deepEqual(await check(content, ["nas.1"], { acceptRisks: { "csi-backups-nas-1": true } }), []);
  });

  it("are reported as unknown if no host lists them", async () => {
    assert.match((await check({}, ["lvm"])).join(), /^cannot check whether the storage lvm of proxmox-csi also holds/);
  });
});
