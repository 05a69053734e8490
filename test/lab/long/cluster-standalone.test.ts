import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../../src/program/public.ts";
import { runCommand } from "../support/command-line.ts";
import { ProgramSite } from "../support/program-site.ts";

describe("a Cluster with arguments on standalone hosts", () => {
  const site = new ProgramSite();
  const orrery = (...words: string[]) => runCommand(site, 0, ...words);
  const controlPlaneOn = (host: string) => () => {
    const nodes = { controlPlanes: { count: 1, hosts: [host] }, workers: { wk: { count: 1, hosts: ["pve2"] } } };
    return new Cluster(
      "luna",
      { id: 102, release: "stable", network: { mode: "vlan" }, ...nodes },
      { folder: site.work },
    );
  };
  after(() => site.remove());

  it("is restored after the host of its control plane is lost", async () => {
    const file = "Pulumi.shared.yaml";
    cpSync(join(import.meta.dirname, "../cases/standalone-hosts", file), join(site.folder, file));
    // The lab only finds the bridges of clusters in stack files.
    site.edit("shared", ({ proxmox }) => delete proxmox.hosts.pve2.bridge);
    await site.succeed("up shared");
    assert.equal(await site.pulumi("up", controlPlaneOn("pve1")), "");
    const { snapshot } = await orrery("backup", "luna");

    site.changeWorld(({ parts }) => {
      Object.assign(parts.proxmox ?? {}, { offlineHosts: ["pve1"] });
      delete parts.proxmox?.vms[102011];
      delete parts.talos?.machines["vm/102011"];
    });
    assert.match(String((await site.succeed("status luna --json")).luna?.warnings), /host pve1 cannot be read/);
    assert.deepEqual((await orrery("forget-host", "pve1")).vms, ["lunacp01"]);
    site.edit("shared", ({ proxmox }) => delete proxmox.hosts.pve1);
    await site.succeed("up");
    const moved = controlPlaneOn("pve2");
    assert.match(await site.pulumi("up", moved), /has lost its data/);
    await orrery("restore", "luna", "--from", snapshot);
    assert.equal(await site.pulumi("refresh", moved), "");
    assert.equal(await site.pulumi("up", moved), "");

    await site.pass(300);
    const summary = (await site.succeed("status luna --json")).luna?.summary;
    const nodes = summary?.kind === "cluster" && summary.nodes.map(({ host, state }) => `${host} ${state}`);
    assert.deepEqual(nodes, ["pve2 ready", "pve2 ready"]);
  });

  it("is refreshed after the endpoint in its state is lost", async () => {
    site.edit("shared", ({ proxmox }) =>
      Object.assign(proxmox.hosts.pve2, { endpoint: "https://new.example.net:8006" }),
    );
    await site.succeed("up shared");
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox?.endpoints ?? {}, { "pve2.example.net:8006": "pve1" }));
    const luna = controlPlaneOn("pve2");
    const refresh = () => site.pulumi("refresh", luna, { target: ["**$proxmoxve:**"] });
    assert.match(await refresh(), /no route to host/);
    assert.equal(await site.pulumi("up", luna, { target: ["**pulumi:providers:proxmoxve::**"] }), "");
    assert.equal(await refresh(), "");
  });
});
