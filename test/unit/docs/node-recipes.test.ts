import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { parse } from "yaml";
import { installerOf } from "../../../components/talos-image/image-plan.ts";
import { machineRequirements } from "../../../src/addons/plan/addon-plan.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";
import { exampleFolder, projectFolder } from "../../../src/setup/places.js";
import { requiredVersions } from "../../../src/setup/talosctl.ts";
import { printedConfiguration } from "../../../src/talos/config/printed-configuration.ts";
import { parseShared } from "../../support/parse.ts";
import { testCluster } from "../../support/site.ts";

/** Returns the first YAML example on a page that contains the text. */
function example(page: string, text: string) {
  const blocks = readFileSync(join(projectFolder, page), "utf8").match(/(?<=```yaml\n)[^`]*/g);
  return parse(blocks?.find((block) => block.includes(text)) ?? assert.fail(`${page} has no example with ${text}`));
}

/** Plans the guides' cluster with a recipe's settings. */
function planWith(settings: object, proxmox: object, release: object = {}) {
  const shared = example("docs/first-cluster.md", "orrery:shared").config["orrery:shared"];
  const cluster = example("docs/first-cluster.md", "orrery:cluster").config["orrery:cluster"];
  for (const each of Object.values<object>(shared.releases)) Object.assign(each, release);
  return planCluster("luna", {
    shared: parseShared({ ...shared, proxmox: { ...shared.proxmox, ...proxmox } }),
    clusters: { luna: testCluster({ ...cluster, ...settings }, "luna") },
  });
}

/** The configuration comes from `talosctl`, which tests only have for the versions that Go can build. */
function planNode(name: string, settings: object, proxmox: object = {}) {
  const plan = planWith(settings, proxmox, { talos: requiredVersions([exampleFolder]).at(-1) });
  const node = plan.facts.nodes.find((each) => each.name === name) ?? assert.fail(`${name} is not planned`);
  const context = { ...plan, requirements: machineRequirements(plan.addons) };
  return { node, configuration: printedConfiguration(context, node, installerOf(plan.facts.release, node)) };
}

describe("the manual's recipes for nodes", () => {
  it("add a GPU worker with its driver", () => {
    const { proxmox } = example("docs/clusters.md", "rtx:");
    const { node, configuration } = planNode("lunagpu01", example("docs/clusters.md", "pciDevices"), proxmox);
    assert.ok(node.image?.extensions.includes("siderolabs/nonfree-kmod-nvidia-production"));
    assert.match(configuration, /name: nvidia_uvm/);
  });

  it("replace NVIDIA's device plugin with the GPU Operator on Talos 1.15", () => {
    const { proxmox } = example("docs/clusters.md", "rtx:");
    const plan = (text: string) => planWith(example("docs/clusters.md", text), proxmox, { talos: "v1.15.0" });
    assert.throws(() => plan("nvidia-device-plugin"), /lacks NVIDIA's container runtime.*#nvidia-gpus-on-talos-115/);
    const { facts, addons } = plan("gpu-operator");
    const node = facts.nodes.find(({ name }) => name === "lunagpu01");
    assert.ok(node?.image?.extensions.includes("siderolabs/nvidia-container-toolkit-production"));
    assert.equal(addons.find(({ name }) => name === "gpu-operator")?.namespace.podSecurity, "privileged");
  });

  it("trust a private CA, and keep the cluster's subnets away from the proxy", () => {
    const settings = example("docs/patches.md", "https_proxy");
    settings.machine.patches[0].certificates = rootCertificates[0];
    const { configuration } = planNode("lunacp01", settings);
    assert.match(configuration, /kind: TrustedRootsConfig/);
    assert.match(configuration, /https_proxy: http:\/\/proxy\.example\.net:3128/);
    const { network } = example("docs/first-cluster.md", "orrery:cluster").config["orrery:cluster"];
    assert.deepEqual(
      configuration.match(/no_proxy: (.*)/)?.[1]?.split(","),
      ["localhost", network.nodeSubnets, network.podSubnets, network.serviceSubnets].flat(),
    );
  });

  it("install Tailscale, and keep the kubelet and etcd on the node subnet", () => {
    const { node, configuration } = planNode("lunacp01", example("docs/patches.md", "TS_AUTHKEY"));
    assert.ok(node.image?.extensions.includes("siderolabs/tailscale"));
    assert.match(configuration, /TS_ROUTES=192\.168\.1\.0\/24/);
    assert.match(configuration, /validSubnets:\n +- 192\.168\.1\.0\/24/);
    assert.match(configuration, /advertisedSubnets:\n +- 192\.168\.1\.0\/24/);
  });
});
