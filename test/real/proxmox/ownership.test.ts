/** Orrery only changes its own VMs and firewall rules. The administrator's token only plays the other user. */
import assert from "node:assert/strict";
import { changesOf } from "../../lab/support/import.ts";
import type { Open } from "./support/client.ts";
import { OtherUser } from "./support/other-user.ts";
import { firstRelease, type RealSite } from "./support/site.ts";
import { describeWithAdmin, siteOfSuite, target } from "./support/suite.ts";

const { api, admin = api, id, pool, firstVmId, lastVmId } = target;
const [controlPlane, worker, otherId] = [11, 21, 777].map((suffix) => firstVmId + suffix);

async function deploy(site: RealSite): Promise<void> {
  const wk = { count: 1, cores: 1, memoryMiB: 2048, diskGiB: 10, dataDisksGiB: [1] };
  site.edit("luna", ({ workers }) => Object.assign(workers, { wk }));
  await site.succeed("up luna", firstRelease);
}

const vmIdsOf = async (site: RealSite): Promise<number[]> => (await site.guests()).map(({ vmid }) => vmid);

/** Runs a command that must succeed, plan no change, and only read from the hosts. */
async function assertChangesNothing(site: RealSite, line: string): Promise<void> {
  const { requests } = site.environment;
  const mark = requests.length;
  assert.deepEqual(changesOf(await site.succeed(line)), []);
  assert.deepEqual(
    requests.slice(mark).filter((request) => !request.startsWith("GET ")),
    [],
  );
}

async function assertNodesReady(site: RealSite): Promise<void> {
  const [{ summary }] = (await site.run("status luna")).output.stacks;
  assert.deepEqual(
    summary.nodes.map(({ state }: Open) => state),
    ["ready", "ready"],
  );
}

describe("the records of VMs", () => {
  const site = siteOfSuite();
  const isRecorded = async () => {
    const [state, ...vms] = await Promise.all([site.state("luna"), site.vm(11), site.vm(21)]);
    return vms.map(({ config }) => state.includes(config.smbios1.replace("uuid=", "")));
  };
  before(() => deploy(site));

  it("are written by the first up of this release, which changes no VM of an earlier one", async () => {
    assert.deepEqual(await vmIdsOf(site), [controlPlane, worker]);
    if (firstRelease) await assertChangesNothing(site, "up luna");
    assert.deepEqual(await isRecorded(), [true, true]);
  });

  it("stay through a second up and a refresh, which change nothing", async () => {
    for (const line of ["up luna", "up luna --refresh"]) await assertChangesNothing(site, line);
    assert.deepEqual(await isRecorded(), [true, true]);
  });
});

describeWithAdmin("a foreign VM", () => {
  let nextId: Open;
  // Templates get the next free ID, which must be one of the test's.
  before(async () => {
    nextId = (await admin.get("/cluster/options"))["next-id"];
    await admin.change("PUT", "/cluster/options", { "next-id": `lower=${lastVmId - 99},upper=${lastVmId}` });
  });
  const foreign = new Map<number, Open>();
  after(async () => {
    for (const vmId of await vmIdsOf(site)) if (foreign.has(vmId)) await user.delete(vmId);
  });
  const site = siteOfSuite();
  after(() => {
    const range = Object.entries(nextId ?? {}).map((limit) => limit.join("="));
    return admin.change("PUT", "/cluster/options", nextId ? { "next-id": range.join() } : { delete: "next-id" });
  });
  const user = new OtherUser(site);
  const takeId = async (vmId: number) => {
    await user.takeId(vmId);
    foreign.set(vmId, await user.read(vmId));
  };
  const assertIntact = async () => {
    for (const [vmId, before] of foreign) assert.deepEqual(await user.read(vmId), before);
  };
  const templateId = async (): Promise<number> => {
    const templates = (await site.guests()).filter(({ template }) => template);
    assert.equal(templates.length, 1);
    return templates[0].vmid;
  };

  // The lab's Cluster API cannot reach the hosts, so the downstream cluster never gets machines.
  before(async () => {
    await deploy(site);
    await site.setSecret("luna", "orrery:downstreamProxmoxToken", crypto.randomUUID());
    const addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true };
    const proxmox = { url: "https://pve.example.net:8006", pool: "downstream" };
    const downstream = { proxmox, wait: false, clusters: { media: { id: 1, workers: 1 } } };
    site.edit("luna", (config) => Object.assign(config, { addons, downstream }));
    await site.succeed("up luna", firstRelease);
  });

  it("with a template's ID survives up --refresh, which creates another template", async () => {
    await takeId(await templateId());
    await site.succeed("up luna --refresh");
    await assertIntact();
    assert.ok(!foreign.has(await templateId()));
  });

  it("with a node's ID survives up --refresh, which is refused", async () => {
    await takeId(worker);
    assert.match(await site.fail("up luna --refresh"), /\bnas\b/);
    await assertIntact();
  });

  it("survives the creation of the node under another ID", async () => {
    site.edit("luna", (config) => Object.assign(config, { overrides: { lunawk01: { vmId: otherId } } }));
    await site.succeed("up luna --refresh");
    await assertIntact();
    assert.equal((await user.read(otherId)).config.name, "lunawk01");
    await assertNodesReady(site);
  });

  it("survives a destroy, which deletes all other VMs", async () => {
    for (const vmId of [otherId, await templateId()]) await takeId(vmId);
    await site.succeed("destroy luna --yes");
    await assertIntact();
    assert.deepEqual(await vmIdsOf(site), [...foreign.keys()].sort());
  });
});

describeWithAdmin("a node's VM that was restored under another ID", () => {
  const site = siteOfSuite();
  const user = new OtherUser(site);
  let original: Open;
  before(async () => {
    await deploy(site);
    await user.restore(worker, otherId);
    original = await user.read(otherId);
  });

  it("gets no twin", async () => {
    assert.match(await site.fail("up luna --refresh"), new RegExp(`\\b${otherId}\\b`));
    assert.deepEqual([await vmIdsOf(site), await user.read(otherId)], [[controlPlane, otherId], original]);
  });

  it("is adopted as it is, once the stack file has its ID", async () => {
    await admin.change("PUT", `/pools/${pool}`, { vms: otherId });
    site.edit("luna", (config) => Object.assign(config, { overrides: { lunawk01: { vmId: otherId } } }));
    await site.succeed("up luna --refresh");
    assert.deepEqual([await vmIdsOf(site), await user.read(otherId)], [[controlPlane, otherId], original]);
    await assertNodesReady(site);
    await assertChangesNothing(site, "up luna --refresh");
  });

  it("is deleted with its renamed disks when the node leaves", async () => {
    site.edit("luna", (config) => Object.assign(config, { workers: {}, overrides: {} }));
    await site.succeed("up luna");
    assert.deepEqual(await vmIdsOf(site), [controlPlane]);
  });
});

describeWithAdmin("firewall rules that were added by hand", () => {
  const group = `/cluster/firewall/groups/cluster-${id}`;
  let lists: string[] = [];
  const rulesOf = async (path: string): Promise<Open[]> =>
    (await api.get(path)).map(({ digest: _, ...rule }: Open) => rule);
  const read = () => Promise.all(lists.map(rulesOf));
  after(async () => {
    if (lists.length === 0) return;
    await admin.change("DELETE", `${group}/0`);
    if ((await rulesOf(group)).length === 0) await admin.change("DELETE", group);
  });
  const site = siteOfSuite();
  const user = new OtherUser(site);
  const allow = (range: string) =>
    site.edit("shared", (config) => Object.assign(config, { firewall: { enabled: true, managementRanges: [range] } }));
  let original: Open[][];

  before(async () => {
    allow("198.51.100.0/24");
    await deploy(site);
    lists = [`${await user.pathOf(worker)}/firewall/rules`, group];
    for (const path of lists) await user.addRule(path);
    original = await read();
  });

  it("survive up --refresh, on a node's VM and in the cluster's security group", async () => {
    await site.succeed("up luna --refresh");
    assert.deepEqual(await read(), original);
  });

  it("survive a change of Orrery's rules", async () => {
    allow("203.0.113.0/24");
    await site.succeed("up luna --refresh");
    const [onVm, inGroup] = await read();
    const sources = inGroup.map(({ source }: Open) => source);
    assert.deepEqual([sources.includes("203.0.113.0/24"), sources.includes("198.51.100.0/24")], [true, false]);
    assert.deepEqual([onVm, inGroup[0]], [original[0], original[1][0]]);
  });

  it("keep their security group when the cluster is destroyed", async () => {
    await site.succeed("destroy luna --yes");
    assert.deepEqual(await rulesOf(group), [original[1][0]]);
  });
});
