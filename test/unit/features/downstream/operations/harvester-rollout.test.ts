import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rollControlPlanes } from "../../../../../src/features/downstream/operations/control-plane-rollout.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { managementSite } from "../../../guards/management-site.ts";

describe("control planes on Harvester that this computer does not reach", () => {
  // The tools must exist, but no machine has an address to run them with.
  const [tools, path] = [mkdtempSync(join(tmpdir(), "orrery-tools-")), process.env.PATH];
  before(() => {
    for (const name of ["kubectl", "talosctl"]) writeFileSync(join(tools, name), "");
    process.env.PATH = tools;
  });
  after(() => {
    process.env.PATH = path;
    rmSync(tools, { recursive: true });
  });

  it("need no route, unless the owner has chosen `up`", () => {
    const harvester = {
      server: "https://harvester.example.net:6443",
      network: "default/vlan40",
      images: { stable: "default/talos" },
      sshKeyPair: "default/unused",
    };
    const addons = {
      "cert-manager": true,
      "cluster-api-operator": { settings: { infrastructure: ["harvester"] } },
      sveltos: true,
    };
    const fallback = (controlPlaneUpdates?: string) =>
      planCluster(
        "sol",
        managementSite({ harvester, controlPlaneUpdates }, { infrastructure: "harvester" }, { addons }),
      ).downstream?.clusters[0]?.leftToProvider;
    assert.deepEqual([undefined, "provider", "up"].map(fallback), ["without a route", "always", undefined]);
  });

  it("are left to their provider with a warning, even if one is not ready", async () => {
    const metadata = { name: "dev-control-plane", namespace: "dev", labels: { "cluster.x-k8s.io/control-plane": "" } };
    const spec = {
      version: "v1.36.8",
      replicas: 1,
      infrastructureTemplate: { apiVersion: "a/v1", kind: "HarvesterMachineTemplate" },
    };
    const objects = {
      taloscontrolplanes: [{ metadata, spec, status: { initialized: true } }],
      machines: [{ metadata, spec: { version: "v1.35.12" } }],
    };
    const kubectl = async (verb: string, type: string) => {
      assert.equal(verb, "get");
      return JSON.stringify({ items: objects[type.split(".")[0]] ?? [], data: { talosconfig: btoa("context: dev") } });
    };
    const lines: string[] = [];
    const roll = (isOptional: boolean) =>
      rollControlPlanes({ talos: "v1.14.1", kubectl }, "dev", {
        isOptional,
        snapshotFolder: "",
        log: (line) => lines.push(line),
      });
    assert.equal(await roll(true), true);
    assert.match(lines.join(), /so their provider replaces them/);
    await assert.rejects(roll(false), /control plane nodes of the cluster dev/);
  });
});
