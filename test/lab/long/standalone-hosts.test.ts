import assert from "node:assert/strict";
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { examine } from "../../../src/cli/doctor/examine.ts";
import { forgetHosts } from "../../../src/features/hosts/cli/forget-hosts.ts";
import { powerOn, shutDown } from "../../../src/features/hosts/cli/power.ts";
import { updateHosts } from "../../../src/features/hosts/cli/update-hosts.ts";
import type { Open } from "../../support/foreign.ts";
import { assumedDefaults, importOf } from "../support/import.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("standalone hosts in the lab", () => {
  const site = new TestSite([]);
  const terminal = { options: { display: () => silent, stop: neverStopped }, log: () => {} };
  const place = { lab: true, folder: site.folder };
  const proxmox = () => site.world().parts.proxmox ?? assert.fail();
  const places = () =>
    Object.values(proxmox().vms).map(({ config, host }) => `${config.name} ${host} ${config.networkDevices[0].bridge}`);
  const vmEvents = (mark: number) => site.recordsSince(mark).filter(({ kind }) => kind.startsWith("vm."));
  const editShared = (change: (config: Open) => void) => site.edit("shared", change);
  const failure = async (line: string) => JSON.stringify((await site.run(line)).stacks.map((each) => each.failure));
  const findings = async () =>
    (await examine({ ...place, stacks: [] })).flatMap((each) => each.findings.map(({ message }) => message));
  let written: Open;
  before(() => cpSync(join(import.meta.dirname, "../cases/standalone-hosts"), site.folder, { recursive: true }));
  after(() => site.remove());

  it("gives a deployed host an endpoint, and extends its cluster to a second host", async () => {
    editShared((config) => {
      written = config.proxmox.hosts;
      config.proxmox.hosts = { pve1: {} };
      config.firewall = { enabled: true };
    });
    await site.succeed("up");
    const mark = site.mark();
    editShared(({ proxmox }) => {
      proxmox.hosts = written;
      proxmox.usbMappings = { stick: ["pve1", "pve2"].map((host) => ({ host, id: "10c4:ea60" })) };
    });
    site.edit("x", (config) => Object.assign(config, { workers: { wk: { count: 2 } } }));
    assert.deepEqual(await findings(), []);
    await site.succeed("up");
    assert.deepEqual(places(), ["xcp01 pve1 vmbr0", "xwk01 pve1 vmbr0", "xwk02 pve2 vmbr1"]);
    assert.deepEqual([...new Set(vmEvents(mark).map(({ subject }) => subject))], ["vm/50022"]);
    for (const [host, part] of Object.entries({ pve1: proxmox(), pve2: proxmox().separate?.pve2 })) {
      assert.deepEqual(Object.keys(part?.securityGroups ?? {}), ["cluster-50"]);
      assert.deepEqual(
        part?.usbMappings?.stick.maps.map(({ node }: Open) => node),
        [host],
      );
    }
    assert.ok(proxmox().firewall["cluster/pve2"]?.options?.enabled);
  });

  it("refuses the endpoint of another host before a refresh, and accepts a new address", async () => {
    const setEndpoint = (endpoint: string) =>
      editShared(({ proxmox }) => Object.assign(proxmox.hosts.pve2, { endpoint }));
    const mark = site.mark();
    setEndpoint(written.pve1.endpoint);
    assert.match(await failure("up x --only --refresh"), /the endpoint of (pve1, )?pve2/);
    setEndpoint("https://second.example.net:8006");
    assert.match(await failure("preview shared --refresh"), /the state still has the endpoint \S+ for pve2/);
    await site.succeed("up --refresh");
    assert.deepEqual(vmEvents(mark), []);
  });

  it("stops the nodes of a host for its update, replaces one, and stops and starts the cluster", async () => {
    const { error, plan } = await updateHosts(
      {
        ...place,
        hosts: ["pve2"],
        command: (host, _, { api }) => api.call("POST", `/nodes/${host}/status`, { command: "reboot" }).then(() => 0),
      },
      terminal,
    );
    assert.deepEqual(
      [error, plan[0]?.steps.map(({ reason }) => reason)],
      [undefined, ["its host is in no Proxmox cluster"]],
    );
    await site.replace("x", "xwk02");
    assert.equal((await shutDown(place, terminal)).error, undefined);
    assert.deepEqual((await powerOn(place, terminal)).done.sort(), ["xcp01", "xwk01", "xwk02"]);
  });

  it("keeps the VMs of an endpoint that is down", async () => {
    await assert.rejects(forgetHosts({ ...place, hosts: ["pve2"] }, terminal), /pve2 is not lost/);
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts: ["pve2"] }));
    for (const line of ["up x --only --refresh", "up shared --refresh", "preview shared --refresh"]) {
      const text = await failure(line);
      assert.match(text, /cannot refresh until the endpoint of pve2 answers/);
      assert.match(text, /then: [^"]* --refresh\b/);
    }
    const { x } = await site.succeed("up", silent, true);
    assert.equal(x?.result, "unchanged");
    assert.match(String(x?.warnings), /nothing can change on pve2 until the endpoint answers/);
    assert.match(
      String(await findings()),
      /^pve2: Proxmox VE at second.example.net:8006: GET \/version: socket hang up$/,
    );
    const { shared } = await site.succeed("status --json");
    assert.deepEqual(
      shared?.dataCenter?.hosts.map(({ state }) => state),
      ["online", "unknown"],
    );
  });

  it("creates the nodes of a lost host again, but only after forget-host", async () => {
    site.changeWorld(({ parts }) => {
      delete parts.proxmox?.vms[50022];
      delete parts.proxmox?.firewall["vm/50022"];
      delete parts.talos?.machines["vm/50022"];
    });
    editShared(({ proxmox }) => {
      delete proxmox.hosts.pve2;
      proxmox.usbMappings.stick.pop();
    });
    for (const line of ["up", "up x --only"])
      assert.match(await failure(line), /lost for good, run .*forget-host pve2/);
    assert.deepEqual(await forgetHosts({ ...place, hosts: ["pve2"] }, terminal), {
      stacks: ["x", "shared"],
      vms: ["xwk02"],
    });
    const { x } = await site.succeed("up");
    assert.equal(places().at(-1), "xwk02 pve1 vmbr0");
    assert.deepEqual(x?.summary?.kind === "cluster" && x.summary.nodes.map(({ state }) => state), [
      "ready",
      "ready",
      "ready",
    ]);
  });

  it("only leaves the boot image and the enabled firewall on a host that is removed in order", async () => {
    const traces = () =>
      Object.keys({ ...proxmox().files, ...proxmox().firewall }).filter((key) => key.includes("pve3"));
    editShared(({ proxmox }) => Object.assign(proxmox.hosts, { pve3: { endpoint: "https://pve3.example.net:8006" } }));
    await site.succeed("up shared");
    assert.equal(traces().length, 2);
    editShared(({ proxmox }) => delete proxmox.hosts.pve3);
    await site.succeed("up shared");
    assert.match(traces().join(), /^pve3\/[^,]+\.iso,cluster\/pve3$/);
    const options = { enabled: true, inputPolicy: "ACCEPT" };
    assert.deepEqual(proxmox().firewall["cluster/pve3"], { options, rules: [], ipsets: {} });
  });
});

describe("a host that leaves its Proxmox cluster in the lab", () => {
  const site = new TestSite([]);
  const vmEvents = (mark: number) => site.recordsSince(mark).filter(({ kind }) => kind.startsWith("vm."));
  after(() => site.remove());

  it("keeps its VMs", async () => {
    cpSync(join(import.meta.dirname, "../cases/standalone-hosts"), site.folder, { recursive: true });
    const setHosts = (pve1: object) =>
      site.edit("shared", ({ proxmox }: Open) => Object.assign(proxmox.hosts, { pve1, pve2: {} }));
    setHosts({});
    site.edit("x", (config) => Object.assign(config, { workers: { wk: { count: 1, hosts: ["pve2"] } } }));
    await site.deploy("x");
    const mark = site.mark();
    setHosts({ endpoint: "https://pve1.example.net:8006" });
    const { stacks } = await site.run("up x --only --refresh");
    assert.match(JSON.stringify(stacks[0]?.failure), /the state still has the VMs of pve1 at the endpoint of pve2/);
    await site.succeed("up");
    assert.equal((await site.succeed("up x --only --refresh")).x?.result, "unchanged");
    assert.deepEqual(vmEvents(mark), []);
  });

  it("imports VMs that a new cluster would have in another group", async () => {
    site.edit("x", (config) => Object.assign(config, { workers: { wk: { count: 1 } } }));
    const mark = site.mark();
    rmSync(join(site.folder, ".orrery/lab/state"), { recursive: true });
    const setOffline = (...offlineHosts: string[]) =>
      site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts }));
    setOffline("pve2");
    for (const stack of ["x", "shared"])
      await assert.rejects(importOf(site, stack), /cannot import until the endpoint of pve2 answers/);
    setOffline();
    assert.deepEqual((await importOf(site, "x")).warnings, [assumedDefaults("x")]);
    await site.succeed("up");
    assert.deepEqual(vmEvents(mark), []);
  });
});
