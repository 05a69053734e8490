import assert from "node:assert/strict";
import { renameSync } from "node:fs";
import { join } from "node:path";
import { TestSite } from "../support/site.ts";

const addons = `argocd cert-manager cilium cloudflared coredns envoy-gateway external-dns-cloudflare external-dns-pihole
  external-secrets gateway-api kubelet-csr-approver metrics-server openebs reloader rook-ceph rook-ceph-cluster
  seaweedfs snapshot-controller spegel talos-backup volsync`.split(/\s+/);

describe("examples/home in the lab", () => {
  const site = new TestSite(["shared", "home"], "home");
  after(() => site.remove());

  it("is deployed on eight machines with its whole platform", async () => {
    const { home } = await site.succeed("up home");
    assert.ok(home?.summary?.kind === "cluster");
    assert.deepEqual(
      home.summary.nodes.map(({ name, role, addresses, state }) => [name, role, addresses.join(), state]).sort(),
      [
        ["k8s-1", "controlplane", "10.0.60.21", "ready"],
        ["k8s-2", "worker", "10.0.60.22", "ready"],
        ["k8s-3", "controlplane", "10.0.60.23", "ready"],
        ["k8s-5", "controlplane", "10.0.60.25", "ready"],
        ["k8s-6", "worker", "10.0.60.26", "ready"],
        ["k8s-7", "worker", "10.0.60.27", "ready"],
        ["k8s-8", "worker", "10.0.60.28", "ready"],
        ["k8s-9", "worker", "10.0.60.29", "ready"],
      ],
    );
    assert.deepEqual(home.summary.addons.map(({ name }) => name).sort(), addons);
    assert.match(home.warnings.join("\n"), /^volume photos\/photos has no scheduled backups yet; .*$/);
    assert.equal(
      home.changes.some(({ urn }) => /VmLegacy/.test(urn)),
      false,
      "no virtual machine",
    );
  });

  it("installs all machines from images with digests", () => {
    const installers = JSON.stringify(site.world()).match(/"installImage":"[^"]+"/g) ?? [];
    assert.ok(installers.length >= 8);
    for (const installer of installers) assert.match(installer, /:v[\d.]+@sha256:[0-9a-f]{64}"$/);
  });

  it("needs no Proxmox VE", () => {
    const { counters } = site.world();
    assert.deepEqual(
      Object.keys(counters).filter((call) => call.startsWith("proxmox")),
      [],
    );
  });

  it("is not changed by a second run", async () => {
    const { home } = await site.succeed("up home --only");
    assert.equal(home?.result, "unchanged");
    assert.deepEqual(home.changes, []);
  });

  it("is destroyed, even after its file was missing and contains an add-on that was never deployed", async () => {
    const file = join(site.folder, "Pulumi.home.yaml");
    renameSync(file, `${file}.away`);
    await site.succeed("status shared");
    renameSync(`${file}.away`, file);
    site.edit("home", (config) => {
      const repository = { url: "https://git.example.net/home.git", username: "flux" };
      Object.assign(config.addons as object, { flux: { settings: { repository } } });
    });
    const { home, shared } = await site.succeed("destroy home shared --yes");
    assert.deepEqual([home?.result, shared?.result], ["destroyed", "destroyed"]);
  });
});
