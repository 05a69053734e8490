import assert from "node:assert/strict";
import { join } from "node:path";
import { isObject } from "../../../src/config/is-object.ts";
import { openContents } from "../../../src/lab/talos/contents.ts";
import { types } from "../../../src/model/resource-types.ts";
import { parseDocuments } from "../../../src/talos/config/configuration-diff.ts";
import { runCommand } from "../support/command-line.ts";
import { twoNodeSite } from "../support/common-sites.ts";
import type { TestSite } from "../support/site.ts";
import { storedSite } from "../support/stored-site.ts";

/** Returns the records of the nodes in the state, by name. */
function recordsIn(site: TestSite, stack: string): Record<string, { patchForm?: { name: string; replaces?: object } }> {
  const { resources } = JSON.parse(site.read(`.orrery/lab/state/.pulumi/stacks/orrery/${stack}.json`)).checkpoint
    .latest;
  return resources.find(({ type }: { type: string }) => type === types.talosCluster).outputs.nodes;
}

const formsIn = (site: TestSite, stack: string) =>
  Object.entries(recordsIn(site, stack)).flatMap(([node, { patchForm }]) =>
    patchForm ? [[node, patchForm.name]] : [],
  );

async function assertUnchanged(site: TestSite, stack: string): Promise<void> {
  assert.deepEqual((await site.succeed(`preview ${stack} --only`))[stack]?.changes, []);
}

describe("a new cluster with limited volumes", () => {
  let site: TestSite;
  before(async () => {
    site = twoNodeSite();
    const disk = {
      dataDisksGiB: [100],
      userVolumes: [{ name: "a", diskMatch: "!system_disk", minSizeGiB: 10, maxSizeGiB: 50 }],
    };
    const provisioning = { diskSelector: { match: "!system_disk" }, minSize: "1GiB", maxSize: "2GiB" };
    // Next to this volume, that of a new node does not grow.
    const patches = [{ apiVersion: "v1alpha1", kind: "UserVolumeConfig", name: "b", provisioning }];
    const nodes = { controlPlanes: { count: 1, ...disk }, workers: { wk: { count: 1, ...disk, patches } } };
    site.edit("luna", (config) => Object.assign(config, nodes));
    await site.deploy("luna");
  });
  after(() => site.remove());

  it("records the form of each node, and has an empty preview", async () => {
    assert.deepEqual(formsIn(site, "luna"), [
      ["lunacp01", "v1.5"],
      ["lunawk01", "v1.5"],
    ]);
    await assertUnchanged(site, "luna");
  });

  /** Replaces what `machine-config` cannot print: the keys, and the digest of the installer. */
  function masked(received: unknown, printed: unknown): unknown {
    if (printed === "[secret]") return printed;
    if (typeof received === "string") return received.replace(/(installer\S*)@sha256:\w+/, "$1");
    const inner = (key: string | number, value: unknown) => masked(value, Object(printed)[key]);
    if (Array.isArray(received)) return received.map((value, index) => inner(index, value));
    if (!isObject(received)) return received;
    return Object.fromEntries(Object.entries(received).map(([key, value]) => [key, inner(key, value)]));
  }

  for (const [node, vmId, grows] of [
    ["lunacp01", 102011, true],
    ["lunawk01", 102021, false],
  ] as const) {
    it(`has given ${node} the configuration that machine-config prints`, async () => {
      const { hash = "" } = site.world().parts.talos?.machines[`vm/${vmId}`]?.active ?? {};
      const received = openContents(join(site.folder, ".orrery/lab")).get(hash);
      const printed = await runCommand(site, 0, "machine-config", "luna", node);
      assert.equal(received.includes("grow: true"), grows);
      assert.deepEqual(printed, masked(parseDocuments(received), printed));
    });
  }
});

describe("a site of Orrery 1.3, whose nodes have an earlier form and no record of it", () => {
  const { site } = storedSite("0349232c");
  const setOverrides = (overrides: object) => site.edit("sol", (config) => Object.assign(config, { overrides }));
  const edit = { solwk01: { sysctls: { "vm.swappiness": "11" } } };
  const configured = async (line: string) =>
    ((await site.succeed(line)).sol?.changes ?? [])
      .filter(({ urn }) => urn.includes(types.configurationApply))
      .map(({ urn }) => urn.split("::").at(-1));

  it("gets no record without a change of a node", async () => {
    assert.deepEqual(await configured("up sol"), []);
    assert.deepEqual(
      Object.values(recordsIn(site, "sol")).filter((each) => "patchForm" in each),
      [],
    );
  });

  it("keeps the form of a node whose change has failed and was reverted", async () => {
    setOverrides(edit);
    const faults = [{ kind: "error" as const, operation: "update", token: "ConfigurationApply" }];
    assert.equal((await site.run("up sol --only", undefined, { faults })).stacks[0]?.result, "failed");
    assert.deepEqual(formsIn(site, "sol"), [["solwk01", "v1.5"]]);
    setOverrides({});
    await assertUnchanged(site, "sol");
  });

  it("records the form of the node that changes, and keeps that record", async () => {
    setOverrides(edit);
    assert.deepEqual(await configured("up sol --only"), ["solwk01"]);
    assert.deepEqual(formsIn(site, "sol"), [["solwk01", "v1.5"]]);
    const records = recordsIn(site, "sol");
    assert.deepEqual(await configured("up sol --only --refresh"), []);
    assert.deepEqual(recordsIn(site, "sol"), records);
  });
});
