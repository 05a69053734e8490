import assert from "node:assert/strict";
import { type ClusterConfig, clusterSchema, sharedSchema } from "../../../src/config/index.ts";
import { describeOverrides, guardSettingsOf, type Override, overridesIn } from "../../../src/config/overrides.ts";

const cluster = (more: object = {}): ClusterConfig => clusterSchema.parse({ id: 102, release: "stable", ...more });
const lines = (overrides: Override[]): string[] => overrides.map(({ setting, value }) => `${setting}: ${value}`);

describe("src/config/overrides", () => {
  it("finds none in the defaults, or in settings that keep the guards", () => {
    const addons = { reloader: { chart: { version: "1.2.3" }, values: { insecure: true } }, spegel: true };
    assert.deepEqual(overridesIn(cluster({ addons, backup: false, rollout: { workersAtOnce: 1 } })), []);
    assert.deepEqual(overridesIn(cluster({ protect: true, after: "terra", soak: "1d" })), []);
  });

  it("finds the clusters that do not use the site's bucket", () => {
    const downstream = { clusters: { media: { id: 1, backup: false }, games: { id: 2, backup: {} } } };
    const found = (more: object) => lines(overridesIn(cluster(more), undefined, { backup: {}, firewall: {} }));
    assert.deepEqual(found({ backup: false }), ["backup: false"]);
    assert.deepEqual(found({ downstream }), ["downstream.clusters.media.backup: false"]);
    assert.deepEqual(found({ nodes: { backup: false }, backup: {} }), []);
  });

  it("finds those of a cluster, its nodes, its add-ons and its downstream clusters", () => {
    const config = cluster({
      allowDataLoss: ["minio", "downstream/media"],
      adopt: ["cilium"],
      allowNetworkPluginChange: true,
      backup: { startEmpty: ["shop/db"] },
      rollout: {
        requireReady: false,
        storageChecks: false,
        overrideBudgets: ["shop/*"],
        trustedVolumeDrivers: ["*"],
        workersAtOnce: 5,
      },
      overrides: { lunawk01: { offline: true } },
      controlPlanes: { allowEvenCount: true, ha: { replicated: true } },
      after: "terra",
      soak: "90m",
      addons: { "proxmox-csi": { chart: { version: "1.2.3" }, settings: { insecure: true } } },
      downstream: {
        wait: false,
        clusters: { media: { id: 1, addons: { longhorn: { chart: { allowFrom: "1.8.0" } } } } },
      },
    });
    assert.deepEqual(lines(overridesIn(config)), [
      "allowDataLoss: minio",
      "allowDataLoss: downstream/media",
      "adopt: cilium",
      "allowNetworkPluginChange: true",
      "backup.startEmpty: shop/db",
      "rollout.requireReady: false",
      "rollout.storageChecks: false",
      "rollout.overrideBudgets: shop/*",
      "rollout.trustedVolumeDrivers: *",
      "overrides.lunawk01.offline: true",
      "downstream.clusters.media.addons.longhorn.chart.allowFrom: 1.8.0",
      "addons.proxmox-csi.settings.insecure: true",
    ]);
  });

  it("only describes an accepted risk until it is deployed", () => {
    const config = cluster({ acceptRisks: { "exit-nodes": true }, adopt: ["a"] });
    const described = (stored) => describeOverrides(overridesIn(config, stored)).map((line) => line.split("`")[1]);
    for (const stored of [undefined, guardSettingsOf(cluster())])
      assert.deepEqual(described(stored), ["acceptRisks.exit-nodes: true", "adopt: a"]);
    assert.deepEqual(described(guardSettingsOf(config)), ["adopt: a"]);
  });

  it("finds a breaking chart version and a retired key", () => {
    const addons = {
      "rook-ceph": { chart: { allowBreaking: true } },
      "talos-backup": { settings: { allowRetiredKeys: true } },
    };
    assert.deepEqual(lines(overridesIn(cluster({ addons }))), [
      "addons.rook-ceph.chart.allowBreaking: true",
      "addons.talos-backup.settings.allowRetiredKeys: true",
    ]);
  });

  it("finds those of the shared stack", () => {
    const next = {
      talos: "v1.16.0",
      kubernetes: "1.36.0",
      cilium: "1.19.1",
      allowNewerTalos: true,
      image: { source: "factory" },
    };
    const config = sharedSchema.parse({
      proxmox: {
        storages: { local: { content: ["images", "iso"] } },
        diskStorage: "local",
        imageStorage: "local",
        hosts: { pve01: { insecure: true } },
      },
      releases: { next },
    });
    assert.deepEqual(lines(overridesIn(config)), [
      "releases.next.allowNewerTalos: true",
      "proxmox.hosts.pve01.insecure: true",
    ]);
  });

  it("marks added entries and removed guards as new, until they are deployed", () => {
    const stored = guardSettingsOf(cluster({ protect: true, after: "terra", adopt: ["a"] }));
    const next = cluster({ after: "terra", adopt: ["b", "a"] });
    assert.deepEqual(lines(overridesIn(next, stored).filter(({ isNew }) => isNew)), [
      "protect: no longer true",
      "adopt: b",
    ]);
    assert.deepEqual(
      overridesIn(next, guardSettingsOf(next)).map(({ isNew }) => isNew),
      [false, false],
    );
  });
});
