/** Clusters that plain `talosctl` has configured, with the status that their nodes report, and their import without an engine. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { checkCluster as checkValue } from "../../src/config/check-value.ts";
import type { SharedConfig } from "../../src/config/index.ts";
import { sharedSchema } from "../../src/config/shared.ts";
import type { Request } from "../../src/features/import/cli/describe-cluster.ts";
import { vmOf } from "../../src/features/import/cli/existing-vms.ts";
import { locateNodes } from "../../src/features/import/cli/found-nodes.ts";
import { plannedConfiguration } from "../../src/features/import/cli/planned-configuration.ts";
import { describeCluster } from "../../src/features/import/cli/stack-file.ts";
import type { NodeDetails } from "../../src/features/import/operations/running-node.ts";
import { requireSecrets } from "../../src/features/import/operations/secrets-bundle.ts";
import { versionsIn } from "../../src/operations/observed/configured-versions.ts";
import { imageOf } from "../../src/operations/observed/running-image.ts";
import { type ClusterPlan, planCluster } from "../../src/program/plan/plan.ts";
import { hasDocuments } from "../../src/talos/config/forms/versions.ts";
import { talosctlPath } from "../../src/util/required-tools.ts";

// biome-ignore lint/suspicious/noExplicitAny: patches and resources of Talos
export type Open = any;

const hosts = {
  hosts: { pve1: {}, pve2: {}, pve3: {} },
  storages: { local: { content: ["iso"] }, "local-zfs": { content: ["images"] } },
  ...{ imageStorage: "local", diskStorage: "local-zfs" },
};

/** Returns `orrery:shared` with one release. */
export function sharedWith(release: object = {}, hasHosts = false): SharedConfig {
  const stable = { talos: "v1.13.9", kubernetes: "1.36.4", cilium: "1.20.5", image: { source: "factory" }, ...release };
  return sharedSchema.parse({ releases: { stable }, ...(hasHosts ? { proxmox: hosts } : {}) });
}

let secrets: string | undefined;

/**
 * Returns the running nodes of a cluster.
 * @param spec `endpoint`, `nodes`, and optionally `format`, `defaults` of the nodes, `patches` and `<role>Patches`
 */
export function foreignNodes(spec: Open, shared: SharedConfig): (NodeDetails & { qm?: Open })[] {
  const { talos = "", kubernetes = "" } = shared.releases.stable ?? {};
  const cwd = mkdtempSync(join(tmpdir(), "orrery-foreign-"));
  const talosctl = (...args: string[]) =>
    execFileSync(talosctlPath(talos), args, { cwd, encoding: "utf8", maxBuffer: 2 ** 27, stdio: "pipe" });
  try {
    // Later versions have an RSA key, which takes seconds.
    if (!secrets) talosctl("gen", "secrets", "--talos-version", "v1.6");
    secrets ??= readFileSync(join(cwd, "secrets.yaml"), "utf8");
    writeFileSync(join(cwd, "secrets.yaml"), secrets);
    return spec.nodes.map((own: Open, index: number) => {
      const node = { role: "controlplane", ...spec.defaults, ...own };
      const patches = [spec.patches, spec[`${node.role}Patches`], own.patches].flatMap((list) => list ?? []);
      const flags = patches.flatMap((patch, at) => {
        writeFileSync(
          join(cwd, `${at}.yaml`),
          typeof patch === "string" ? patch : stringify(patch, { aliasDuplicateObjects: false }),
        );
        return [`--config-patch-${node.role === "worker" ? "worker" : "control-plane"}`, `@${at}.yaml`];
      });
      const configuration = talosctl(
        ...["gen", "config", spec.cluster ?? "x", spec.endpoint, "--with-secrets", "secrets.yaml", "-t", node.role],
        ...["--talos-version", spec.format ?? talos, "--kubernetes-version", kubernetes],
        // The default of older versions, for which a newer talosctl can stand in.
        ...(hasDocuments(talos) ? [] : ["--install-image", `ghcr.io/siderolabs/installer:${talos}`]),
        ...["-o", "-", "--with-docs=false", "--with-examples=false", ...flags],
      );
      return { talos, configuration, kubernetes: versionsIn(configuration).kubernetes, ...statusOf(node, index) };
    });
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

function statusOf(node: Open, index: number) {
  const mac = node.mac ?? `02:00:00:aa:00:${11 + index}`;
  const port = { index: 2, kind: "", mtu: node.mtu ?? 1500, hardwareAddr: mac, permanentAddr: mac };
  const links = (node.links ?? [{ id: node.link ?? "eno1" }]).map((link: Open) => ({ ...port, ...link }));
  const linkName = node.link ?? links.at(-1).id;
  const [address] = node.address.split("/");
  const route = { dst: "", gateway: node.gateway ?? "192.168.7.1", table: "main", priority: 1024 };
  const extraInfo = node.schematic && stringify(node.schematic);
  const installed = extraInfo ? [{ name: "schematic", version: "1".repeat(64), extraInfo }] : (node.installed ?? []);
  const guest = { type: "qemu", vmid: 800 + index, node: node.host ?? "pve1", name: node.name };
  return {
    ...{ name: node.name, role: node.role, address, internalAddresses: [address] },
    network: {
      links,
      addresses: [{ address: node.address, linkName }],
      routes: [{ ...route, outLinkName: node.gatewayLink ?? linkName }],
      operators: node.dhcp ? [{ operator: "dhcp4", linkName }] : [],
    },
    image: { ...imageOf(installed), secureBoot: node.secureBoot ?? false, platform: node.platform ?? "metal" },
    systemDisk: node.systemDisk ?? "/dev/nvme0n1",
    qm: node.vm && vmOf(guest, { net0: `virtio=${mac},bridge=vmbr0`, ...node.vm }),
  };
}

/** Returns the stack file for a cluster, and what Orrery plans with it. */
export async function importForeign(spec: Open, shared = sharedWith(), more: Partial<Request> = {}) {
  const running = foreignNodes(spec, shared);
  requireSecrets(running);
  const vms = running.flatMap(({ qm }) => qm ?? []);
  const nodes = locateNodes({ nodes: running, peers: new Map() }, vms);
  const file = await describeCluster({ stack: "x", files: { shared, clusters: {} }, id: 50, ...more }, nodes);
  const config: Open = parse(file.text).config["orrery:cluster"];
  const read = (name: string) => ({ text: file.files.get(name) ?? more.patchFiles?.get(name) });
  /** @param edits replace keys of the stack file */
  const plan = (edits: object = {}, site = shared): ClusterPlan => {
    const value = JSON.parse(JSON.stringify({ ...config, ...edits }));
    const { config: x, problems } = checkValue(value, "Pulumi.x.yaml", "x", undefined, read);
    if (!x || problems.length > 0) throw new Error(JSON.stringify(problems));
    return planCluster("x", { shared: site, clusters: { x } });
  };
  const planned = (name: string, edits?: object) => plannedConfiguration(plan(edits), name);
  const changes = file.warnings.filter((text) => text.includes("the first `up`"));
  return { ...file, config, nodes, plan, planned, changes };
}
