import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { changed } from "../support/judge.ts";
import { TestSite } from "../support/site.ts";

/** All chart repositories and registries are down. */
const faults: FaultRule[] = [{ provider: "charts", kind: "error" }];

describe("a cluster while all chart repositories are down", () => {
  const site = new TestSite();
  const archives = ".orrery/lab/work/vendor/charts";
  const choose = (addons: object) =>
    site.edit("luna", (config) => {
      config.addons = { coredns: true, spegel: true, ...addons };
      config.acceptRisks = { "spegel-shares-images": true };
    });
  const requests = () => site.world().counters["charts.get"];
  let requestsOfFirstUp: number | undefined;

  before(async () => {
    site.edit("luna", (config) => {
      config.controlPlanes = { count: 1 };
      config.workers = { wk: { count: 1 } };
    });
    choose({});
    await site.deploy("shared");
    await site.succeed("up luna --only");
    requestsOfFirstUp = requests();
  });
  after(() => site.remove());

  async function run(line: string) {
    const luna = (await site.run(line, undefined, { faults })).stacks.find(({ stack }) => stack === "luna");
    assert.ok(luna);
    return luna;
  }

  it("has the charts of the first up", () => {
    assert.deepEqual(site.read(`${archives}/SHA256SUMS`).match(/\S+\.tgz/g), [
      "cilium-1.20.5.tgz",
      "coredns-1.50.10.tgz",
      "gateway-api-1.6.1.tgz",
      "spegel-0.7.4.tgz",
    ]);
  });

  it("can be previewed and deployed without a request", async () => {
    for (const verb of ["preview", "up"]) {
      const { result, changes, failure } = await run(`${verb} luna`);
      assert.deepEqual([result, changes, failure], ["unchanged", [], undefined]);
    }
    assert.equal(requests(), requestsOfFirstUp);
  });

  it("can be changed, including its add-ons", async () => {
    choose({ coredns: { values: { replicaCount: 3 } } });
    const luna = await run("up luna");
    assert.equal(luna.failure, undefined);
    assert.deepEqual(changed(luna, "update"), ["Release luna-coredns"]);
    assert.equal(luna.changes.length, 1);
  });

  it("gets no new add-on, and the message explains the reason and the solution", async () => {
    choose({ reloader: true });
    const { failure } = await run("preview luna");
    assert.deepEqual(
      failure?.causes.map(({ message }) => message),
      [
        "add-on reloader: cannot download chart reloader 2.2.21: https://stakater.github.io/stakater-charts/index.yaml: HTTP status 503; retry when https://stakater.github.io/stakater-charts is available, or copy the archive to vendor/charts/reloader-2.2.21.tgz",
      ],
    );
  });

  it("rejects a changed archive", async () => {
    choose({});
    writeFileSync(join(site.folder, archives, "coredns-1.50.10.tgz"), "tampered");
    const { failure } = await run("preview luna");
    assert.deepEqual(
      failure?.causes.map(({ message }) => message),
      [
        "add-on coredns: vendor/charts/coredns-1.50.10.tgz does not match its checksum in vendor/charts/SHA256SUMS; restore the file from Git, or delete it to download it again",
      ],
    );
  });

  it("can be destroyed without any chart", async () => {
    rmSync(join(site.folder, archives), { recursive: true });
    const { result, failure } = await run("destroy luna --yes");
    assert.deepEqual([result, failure], ["destroyed", undefined]);
  });
});
