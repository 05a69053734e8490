import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import type { Open } from "../../support/foreign.ts";
import { driftOf } from "../days/conditions.ts";
import { TestSite } from "../support/site.ts";

describe("a refresh while a host of a Proxmox cluster is off, in the lab", () => {
  const site = new TestSite([]);
  const setOffline = (...offlineHosts: string[]) =>
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts }));
  const imageHosts = () => Object.keys(site.world().parts.proxmox?.files ?? {}).map((key) => key.split("/")[0]);
  before(async () => {
    cpSync(join(import.meta.dirname, "../cases/standalone-hosts"), site.folder, { recursive: true });
    site.edit("shared", ({ proxmox }: Open) => Object.assign(proxmox, { hosts: { pve1: {}, pve2: {} } }));
    await site.deploy("x");
    setOffline("pve2");
  });
  after(() => site.remove());

  it("does not take its boot image for deleted", async () => {
    for (const [verb, skipped] of Object.entries({ preview: "checked for changes", up: "refreshed" })) {
      const { shared } = await site.succeed(`${verb} shared --refresh`);
      assert.deepEqual(
        [shared?.result, shared?.warnings],
        ["unchanged", [`the boot images on pve2 were not ${skipped}, because this host is not online`]],
      );
    }
  });

  it("is not reported as a complete check for drift", async () => {
    const before = { ...process.env };
    // No server has newer versions.
    Object.assign(process.env, {
      ORRERY_IMAGE_MIRROR: "http://127.0.0.1:1",
      ORRERY_CHART_MIRROR: "http://127.0.0.1:1",
    });
    const { failures, drift } = await driftOf(site, "shared").finally(() => {
      for (const name of ["ORRERY_IMAGE_MIRROR", "ORRERY_CHART_MIRROR"]) {
        if (before[name] === undefined) delete process.env[name];
        else process.env[name] = before[name];
      }
    });
    assert.deepEqual(drift, []);
    assert.deepEqual(failures, [
      "shared: the boot images on pve2 were not checked for changes, because this host is not online",
    ]);
  });

  it("repairs the other hosts, and reaches the clusters", async () => {
    site.changeWorld(({ parts: { proxmox = assert.fail() } }) => {
      for (const key of Object.keys(proxmox.files)) if (key.startsWith("pve1/")) delete proxmox.files[key];
    });
    assert.equal((await site.succeed("up x --refresh")).x?.result, "unchanged");
    assert.deepEqual(imageHosts().sort(), ["pve1", "pve2"]);
  });

  it("also keeps the boot image of a host that is listed as online, but does not answer", async () => {
    const change = (offlineHosts: string[], hostsWithoutApi: string[]) =>
      site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts, hostsWithoutApi }));
    change([], ["pve2"]);
    const { shared } = await site.succeed("up shared --refresh").finally(() => change(["pve2"], []));
    assert.deepEqual(
      [shared?.result, shared?.warnings],
      ["unchanged", ["the boot images on pve2 were not refreshed, because this host does not answer"]],
    );
  });

  it("also keeps the boot image on a storage that is not active", async () => {
    const change = (offlineHosts: string[], boots: object) =>
      site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts, boots }));
    change([], { pve2: { atMs: 1, brokenStorages: ["local"] } });
    const { shared } = await site.succeed("up shared --refresh").finally(() => change(["pve2"], {}));
    assert.equal(shared?.result, "unchanged");
    assert.match(String(shared?.warnings), /^the boot images on pve2 .* local cannot be read: .*'local' is not online/);
  });

  it("forgets the boot image on a broken storage that the host no longer uses", async () => {
    const boots = { pve2: { atMs: 1, brokenStorages: ["local"] } };
    site.changeWorld(({ parts: { proxmox = assert.fail() } }) => {
      Object.assign(proxmox, { offlineHosts: [], boots });
      proxmox.storages.spare = structuredClone(proxmox.storages.local);
    });
    site.edit("shared", ({ proxmox }: Open) => {
      proxmox.storages.spare = { content: ["iso"] };
      proxmox.hosts.pve2.imageStorage = "spare";
    });
    assert.deepEqual((await site.succeed("up shared --refresh")).shared?.warnings, []);
    const { shared } = await site.succeed("preview shared --refresh");
    assert.deepEqual([shared?.result, shared?.warnings], ["unchanged", []]);
    setOffline("pve2");
  });

  it("forgets its boot image once the host has left the stack file", async () => {
    site.edit("shared", ({ proxmox }: Open) => delete proxmox.hosts.pve2);
    assert.deepEqual((await site.succeed("up shared --refresh")).shared?.warnings, []);
  });
});

describe("a refresh after a host has got another image storage, in the lab", () => {
  let site: TestSite;
  const change = (state: object) => site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, state));
  const stored = () =>
    JSON.parse(site.read(".orrery/lab/state/.pulumi/stacks/orrery/shared.json"))
      .checkpoint.latest.resources.filter(({ outputs }: Open) => outputs?.datastoreId)
      .map(({ outputs }: Open) => `${outputs.nodeName}/${outputs.datastoreId}`)
      .sort();
  const changesOf = async (line: string) =>
    (await site.succeed(line)).shared?.changes.map(({ operation, urn }) => `${operation} ${urn.split("::").at(-1)}`);
  async function deploy(settings: object, host: string, imageStorage: string): Promise<void> {
    site = new TestSite([]);
    cpSync(join(import.meta.dirname, "../cases/standalone-hosts"), site.folder, { recursive: true });
    site.edit("shared", ({ proxmox }: Open) => {
      Object.assign(proxmox, { hosts: { pve1: {}, pve2: {} }, ...settings });
      proxmox.storages.nas = { content: ["iso"], shared: proxmox.imageStorage === "nas" };
    });
    await site.succeed("up shared");
    site.edit("shared", ({ proxmox }: Open) => Object.assign(proxmox.hosts[host], { imageStorage }));
  }
  afterEach(() => site.remove());

  it("keeps the image on its former storage while it is off", async () => {
    await deploy({}, "pve2", "nas");
    await site.succeed("up shared");
    change({ offlineHosts: ["pve2"] });
    await site.succeed("up shared --refresh");
    assert.deepEqual(stored(), ["pve1/local", "pve2/local", "pve2/nas"]);
  });

  it("keeps an image that it has downloaded to a shared storage which another host uses", async () => {
    await deploy({ imageStorage: "nas" }, "pve1", "local");
    await site.succeed("up shared");
    for (const state of [
      { offlineHosts: ["pve1"] },
      { offlineHosts: [], boots: { pve1: { atMs: 1, brokenStorages: ["nas"] } } },
    ]) {
      change(state);
      assert.deepEqual(await changesOf("up shared --refresh"), []);
      assert.deepEqual(stored(), ["pve1/local", "pve1/nas"]);
    }
  });

  it("forgets the image on a lost shared storage, although another group uses one with the same name", async () => {
    await deploy(
      { hosts: { pve1: {}, pve2: { endpoint: "https://pve2.example.net:8006" } }, imageStorage: "nas" },
      "pve2",
      "local",
    );
    site.changeWorld(({ parts: { proxmox } }: Open) => {
      proxmox.boots = { pve2: { atMs: 1, brokenStorages: ["nas"] } };
    });
    assert.deepEqual((await site.succeed("up shared --refresh")).shared?.warnings, []);
    assert.deepEqual(stored(), ["pve1/nas", "pve2/local"]);
  });

  it("plans no image on the former storage if that is broken", async () => {
    await deploy({}, "pve2", "nas");
    change({ boots: { pve2: { atMs: 1, brokenStorages: ["local"] } } });
    const planned = await changesOf("preview shared --refresh");
    assert.match(String(planned), /^create \S+-nas-pve2$/);
    assert.deepEqual(await changesOf("up shared --refresh"), planned);
    assert.deepEqual(stored(), ["pve1/local", "pve2/nas"]);
  });
});

describe("a refresh of a cluster with a VM on a host that is off, in the lab", () => {
  const site = new TestSite([]);
  const setOffline = (...offlineHosts: string[]) =>
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts }));
  after(() => site.remove());

  it("fails and keeps the VM, so that up works without a refresh", async () => {
    cpSync(join(import.meta.dirname, "../cases/standalone-hosts"), site.folder, { recursive: true });
    site.edit("shared", ({ proxmox }: Open) => Object.assign(proxmox, { hosts: { pve1: {}, pve2: {} } }));
    site.edit("x", (config) => Object.assign(config, { workers: { wk: { count: 1, hosts: ["pve2"] } } }));
    await site.deploy("x");
    setOffline("pve2");
    for (const line of ["preview x --refresh", "up x --refresh"]) {
      await assert.rejects(site.succeed(line), /HTTP 595 response - Reason: No route to host/);
    }
    assert.equal((await site.succeed("up x")).x?.result, "unchanged");
    setOffline();
    assert.equal((await site.succeed("up x --refresh")).x?.result, "unchanged");
  });
});
