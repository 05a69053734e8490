import assert from "node:assert/strict";
import type { ClusterConfig } from "../../../../src/config/index.ts";
import type { Deployed, SharedFacts } from "../../../../src/model/facts.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { holdRelease } from "../../../../src/program/staging/hold-release.ts";
import { waitingFor } from "../../../../src/program/staging/soak-time.ts";
import { affectedAddons } from "../../../../src/program/staging/staging-health.ts";
import { testShared } from "../../../support/site.ts";

const deployedWith = (facts: object) => ({ resources: StoredResources.none, ...facts }) as Deployed;

describe("a release that another cluster runs first", () => {
  const next = testShared().releases.stable ?? assert.fail();
  const now = Date.parse("2026-03-02T12:00:00Z");
  const record = { ...next, name: "stable", since: "2026-03-02T00:00:00Z" };
  const cases: [what: string, soak: string, release: Deployed["release"], reason: string | undefined][] = [
    ["is free after its time", "12h", record, undefined],
    ["waits for its time", "1d", record, "cluster luna must run the new release for 1d; 12 hours remaining"],
    ["waits for minutes", "730m", record, "cluster luna must run the new release for 730m; 10 minutes remaining"],
    ["waits for the upgrade", "0m", { ...record, talos: "v1.11.5" }, "cluster luna does not run the new release yet"],
    ["waits for the first up", "0m", undefined, "cluster luna is not deployed"],
    [
      "waits for a cluster that has no date yet",
      "1h",
      { ...record, since: undefined },
      "cluster luna must run the new release for 1h; 60 minutes remaining",
    ],
  ];
  for (const [what, soak, release, reason] of cases) {
    it(what, () => assert.equal(waitingFor("luna", soak, next, release, now), reason));
  }

  it("says as data what waits, for what, and until when", async () => {
    const config = { after: "luna", soak: "1d", release: "stable" } as ClusterConfig;
    const published = { releases: { stable: next }, images: {} } as unknown as SharedFacts;
    const deployed = deployedWith({ release: { ...record, kubernetes: "1.30.1", published: { fileIds: {} } } });
    const waitOf = async (release: () => Deployed["release"]) =>
      (await holdRelease(config, published, deployed, async () => deployedWith({ release: release() })))?.reason
        .waitsFor;
    const startMs = Date.now() - 3_600_000;
    assert.deepEqual(await waitOf(() => ({ ...record, since: new Date(startMs).toISOString() })), {
      cluster: "luna",
      change: "release",
      reason: "soak",
      until: new Date(startMs + 86_400_000).toISOString(),
      text: "cluster luna must run the new release for 1d",
    });
    const others = [
      () => ({ ...record, since: undefined }),
      () => deployed.release,
      () => assert.fail("no passphrase"),
    ];
    assert.deepEqual(
      (await Promise.all(others.map(waitOf))).map((wait) => [wait?.reason, wait?.until]),
      [
        ["soak", undefined],
        ["deployment", undefined],
        ["unknown", undefined],
      ],
    );
  });

  it("depends on changed charts, and with a new Talos on all add-ons except the user's own", () => {
    const addons = ["cilium", "reloader", "shop"].map((name) => ({ name }));
    const deployed = deployedWith({ release: record, outputs: () => ({ addons }) });
    assert.deepEqual(affectedAddons(deployed, { ...next, charts: { shop: "2.0.0", other: "1.0.0" } }), ["shop"]);
    assert.deepEqual(affectedAddons(deployed, { ...next, talos: "v1.99.0" }), ["cilium", "reloader"]);
  });

  it("continues an interrupted upgrade, but starts no other one", async () => {
    const config = { after: "luna", soak: "0m", release: "stable" } as ClusterConfig;
    const fileIds = { pve01: "nas:iso/next.iso", pve04: "nas:iso/next.iso" };
    const published = { releases: { stable: next }, images: { stable: { fileIds } } } as unknown as SharedFacts;
    const hold = (kubernetes: string) => {
      const upgradingTo = { talos: next.talos, kubernetes };
      const image = { fileIds: { pve01: "local:iso/old.iso" } };
      const deployed = { release: { ...record, kubernetes: "1.30.1", published: image }, upgradingTo };
      return holdRelease(config, published, deployedWith(deployed), async () => deployedWith({}));
    };
    assert.equal(await hold(next.kubernetes), undefined);
    const held = await hold("1.30.2");
    assert.match(held?.reason.text ?? "", /because cluster luna is not deployed;/);
    // Some nodes can run a minor version that cannot be undone.
    assert.equal(await hold(next.kubernetes.replace(/\d+$/, "0")), undefined);
    // A host was added, and the images moved to another storage.
    const moved = { pve01: "nas:iso/old.iso", pve04: "nas:iso/old.iso" };
    assert.deepEqual(held?.published.images.stable?.fileIds, moved);
  });

  it("reports why the state of the other cluster cannot be read", async () => {
    const config = { after: "luna", soak: "0m", release: "stable" } as ClusterConfig;
    const published = { releases: { stable: next }, images: {} } as unknown as SharedFacts;
    const release = { ...record, kubernetes: "1.30.1", published: { fileIds: {} } };
    const held = await holdRelease(config, published, deployedWith({ release }), async () => {
      throw new Error("incorrect passphrase");
    });
    assert.match(held?.reason.text ?? "", /, because the state of cluster luna cannot be read: incorrect passphrase; /);
  });

  it("continues an interrupted first up, whose release has no record yet", async () => {
    const config = { after: "luna", soak: "0m", release: "stable" } as ClusterConfig;
    const published = { releases: { stable: next }, images: {} } as unknown as SharedFacts;
    const { talos, kubernetes, cilium } = next;
    const deployed = deployedWith({ release: { name: "stable", talos, kubernetes, cilium } });
    assert.equal(await holdRelease(config, published, deployed, async () => deployedWith({})), undefined);
  });
});
