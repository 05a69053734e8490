import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { parse, parseAllDocuments } from "yaml";
import { planMetalInstallers } from "../../../../components/talos-image/image-plan.ts";
import { stagesOf } from "../../../../src/cli/ci/stages.ts";
import { readStackFiles } from "../../../../src/config/index.ts";
import { harmfulCommitProblems } from "../../../../src/features/gitops/cli/render/harmful-commits.ts";
import type { NodePlan } from "../../../../src/model/facts.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { clusterPatches } from "../../../../src/talos/config/patches/patches.ts";
import { parseCluster } from "../../../support/parse.ts";
import { problemLines } from "../../../support/problem-lines.ts";

const folder = resolve(import.meta.dirname, "../../../../examples/home");

describe("examples/home", () => {
  it("accepts no virtual machines, because it has no Proxmox VE", () => {
    const files = readStackFiles(folder);
    const virtual = parseCluster({ id: 61, release: "stable", network: { mode: "vlan" } }, "Pulumi.mars.yaml", "mars");
    assert.deepEqual(
      problemLines(() => planCluster("mars", { ...files, clusters: { mars: virtual } })),
      ["controlPlanes", "workers.wk"].map(
        (path) =>
          `Pulumi.mars.yaml: orrery:cluster.${path}: needs VMs, but orrery:shared has no proxmox.hosts (for a cluster of bare-metal nodes only, set controlPlanes: { count: 0 } and workers: {})`,
      ),
    );
  });

  const { facts, addons, config, shared } = planCluster("home", readStackFiles(folder));

  const patchesFor = clusterPatches({ facts, config, shared, requirements: [] });
  const patchesOf = (node: NodePlan) => patchesFor(node, "installer").map((patch) => parse(patch));

  it("has ten machines, each with its address and install disk", () => {
    const disksOf = (node: NodePlan) => patchesOf(node).flatMap(({ machine }) => machine?.install?.diskSelector ?? []);
    assert.deepEqual(facts.nodes.map((node) => [node.name, node.role, ...node.addresses, ...disksOf(node)]).sort(), [
      ["k8s-1", "controlplane", "10.0.60.21", { serial: "S64DNX01" }],
      ["k8s-10", "worker", "10.0.60.30", { serial: "S64DNX10" }],
      ["k8s-2", "worker", "10.0.60.22", { serial: "S64DNX02" }],
      ["k8s-3", "controlplane", "10.0.60.23", { serial: "S64DNX03" }],
      ["k8s-4", "worker", "10.0.60.24", { serial: "S64DNX04" }],
      ["k8s-5", "controlplane", "10.0.60.25", { serial: "S64DNX05" }],
      ["k8s-6", "worker", "10.0.60.26", { serial: "S64DNX06" }],
      ["k8s-7", "worker", "10.0.60.27", { serial: "S64DNX07" }],
      ["k8s-8", "worker", "10.0.60.28", { serial: "S64DNX08" }],
      ["k8s-9", "worker", "10.0.60.29", { serial: "S64DNX09" }],
    ]);
    assert.deepEqual(
      facts.nodes.filter(({ vm, metal }) => vm || !metal?.installDisk),
      [],
    );
  });

  it("publishes only labeled routes, in the zone at Cloudflare, with names that its free certificate covers", () => {
    const valuesOf = (addon: string) => addons.find(({ name }) => name === addon)?.values ?? {};
    const { domainFilters, labelFilter } = valuesOf("external-dns-cloudflare");
    assert.deepEqual([domainFilters, labelFilter], [["example.net"], "public=true"]);
    const { ingress } = valuesOf("cloudflared").cloudflare as { ingress: { hostname?: string }[] };
    assert.deepEqual(
      ingress.flatMap(({ hostname }) => hostname ?? []),
      ["photos.example.net"],
    );
  });

  it("is deployed by a merge", () => {
    assert.deepEqual(stagesOf({ home: config }).staging, ["home"]);
  });

  it("can be rendered with the example's key, while it has the example's bucket", () => {
    const rendered = { "job.yaml": JSON.stringify(addons.find(({ name }) => name === "talos-backup")?.objects) };
    assert.deepEqual(harmfulCommitProblems("home", { facts, addons, config, shared }, {}, rendered), []);
  });

  it("reads each Secret of its add-ons from Infisical, except those for Infisical, Spegel and the backups", () => {
    const inStack = addons.flatMap(({ secrets }) => secrets.map(({ configKey }) => configKey));
    assert.deepEqual(inStack.sort(), ["backupPingUrl", "backupSecretKey", "infisicalClientSecret", "spegelPassword"]);

    const files = structuredClone(readStackFiles(folder));
    for (const entry of Object.values(files.clusters.home?.addons ?? {})) {
      if (typeof entry === "object") entry.existingSecrets = false;
    }
    const needed = planCluster("home", files)
      .addons.flatMap(({ secrets }) => secrets.filter(({ configKey }) => !inStack.includes(configKey)))
      .map(({ namespace, name, keys }) => [namespace, name, ...Object.keys(keys)]);
    const text = readFileSync(resolve(folder, "repository/clusters/home/apps/secrets/addons.yaml"), "utf8");
    const requested = parseAllDocuments(text)
      .map((document) => document.toJS())
      .map(({ metadata, spec }) => [metadata.namespace, metadata.name, ...spec.data.map(({ secretKey }) => secretKey)]);
    assert.deepEqual(requested.sort(), needed.sort());
  });

  it("uses only maintained add-ons", () => {
    assert.deepEqual(
      addons.flatMap(({ warnings = [] }) => warnings),
      [],
    );
  });

  it("reaches the Pi-hole by its address, and uses it as the name server of its nodes", () => {
    const { extraArgs } = addons.find(({ name }) => name === "external-dns-pihole")?.values ?? {};
    const { hostname } = new URL((extraArgs as { "pihole-server": string })["pihole-server"]);
    assert.deepEqual(config.machine.dnsServers, [hostname]);
  });

  it("has its own namespaces for add-ons", () => {
    const namesIn = (wanted: string) =>
      addons.flatMap(({ name, namespace }) => (namespace.name === wanted ? name : []));
    assert.deepEqual(namesIn("network").sort(), [
      "cloudflared",
      "envoy-gateway",
      "external-dns-cloudflare",
      "external-dns-pihole",
    ]);
    assert.deepEqual(namesIn("openebs-system"), ["openebs"]);
    for (const name of ["reloader", "spegel"]) assert.ok(namesIn("kube-system").includes(name), name);
  });

  it("gives Ceph none of the install disks", () => {
    const { cephClusterSpec } = addons.find(({ name }) => name === "rook-ceph-cluster")?.values ?? {};
    assert.deepEqual((cephClusterSpec as { storage: unknown }).storage, {
      useAllNodes: false,
      useAllDevices: false,
      nodes: [2, 6, 7, 8, 9].map((number) => ({
        name: `k8s-${number}`,
        devices: [{ name: `/dev/disk/by-id/ata-EXAMPLE_SSD_${number}` }],
      })),
    });
  });

  it("has a controller manager and a scheduler that listen on all interfaces", () => {
    for (const node of facts.nodes.filter(({ role }) => role === "controlplane")) {
      const addresses = ["controllerManager", "scheduler"].flatMap((name) =>
        patchesOf(node).flatMap(({ cluster }) => cluster?.[name]?.extraArgs?.["bind-address"] ?? []),
      );
      assert.deepEqual(addresses, ["0.0.0.0", "0.0.0.0"], node.name);
    }
  });

  it("uses one image with three extensions, without secure boot", () => {
    const machines = facts.nodes.flatMap(({ name, metal }) => (metal ? [{ name, ...metal }] : []));
    const [installer, ...others] = planMetalInstallers(facts.release, machines);
    assert.deepEqual(others, []);
    assert.deepEqual(installer?.schematic.officialExtensions, [
      "siderolabs/i915",
      "siderolabs/intel-ucode",
      "siderolabs/mei",
    ]);
    assert.equal(installer?.machines.length, 10);
    assert.match(installer?.reference ?? "", /^factory\.talos\.dev\/metal-installer\/[0-9a-f]{64}:v1\.14\.1$/);
  });
});
