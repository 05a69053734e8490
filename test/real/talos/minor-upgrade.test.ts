/**
 * Upgrades Talos 1.13 to 1.14, and then to 1.15, with the official installer.
 * @nightly
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { nightlyCluster } from "./support/nightly-sites.ts";
import { deployForSuite } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const cluster = await nightlyCluster("minor-upgrade");
const controlPlanes = ["lunacp01", "lunacp02", "lunacp03"];
const versions = async () => Object.values(await cluster.nodes()).map(({ status }) => status.nodeInfo.osImage);

/** Gives a control plane the flag that Orrery 0.1.0 has set, with which the controller manager of Talos 1.14 exits. */
async function setLegacyFlag(name: string): Promise<void> {
  const running = await cluster.configurationOf(name);
  assert.match(running, /node-cidr-mask-size-ipv4:/);
  const file = join(cluster.site.folder, "legacy.yaml");
  writeFileSync(file, running.replace("node-cidr-mask-size-ipv4:", "node-cidr-mask-size:"), { mode: 0o600 });
  await cluster.talosctl(name, "apply-config", "--file", file);
}

describe("an IPv4 cluster on real Talos 1.13", () => {
  deployForSuite(cluster);

  it("is upgraded to Talos 1.14 by a change of one line", async () => {
    await cluster.assertComplete();
    await cluster.createSecret("before");
    for (const name of controlPlanes) await setLegacyFlag(name);
    assert.deepEqual(await versions(), Array(4).fill("Talos (v1.13.9)"));

    cluster.editRelease((release) => Object.assign(release, { talos: "v1.14.1" }));
    await cluster.succeed("up luna");
    await cluster.assertComplete();
    assert.deepEqual(await versions(), Array(4).fill("Talos (v1.14.1)"));
    assert.deepEqual(await cluster.secrets(), ["before"]);
  });

  it("then has a controller manager that creates pods", async () => {
    await cluster.kubectl("create", "deployment", "after", "--image=registry.k8s.io/pause:3.10");
    await cluster.kubectl("wait", "--for=condition=Available", "deployment/after");
    await within(120, async () => {
      const selector = "--selector=k8s-app=kube-controller-manager";
      const path = "-o=jsonpath={.items[*].status.containerStatuses[0].ready}";
      assert.equal(await cluster.kubectl("get", "pods", "-n", "kube-system", selector, path), "true true true");
    });
  });

  it("then has no changes", async () => {
    assert.deepEqual((await cluster.succeed("preview luna --refresh")).changes, []);
  });

  it("then accepts a document of Talos 1.14 next to its older keys", async () => {
    const file = {
      apiVersion: "v1alpha1",
      kind: "EtcFileConfig",
      name: "multipath.conf",
      mode: 0o644,
      contents: "# a",
    };
    cluster.edit((config) => Object.assign(config.workers.wk, { patches: [file] }));
    await cluster.succeed("up luna --only");
    assert.equal(await cluster.talosctl("lunawk01", "read", "/etc/multipath.conf"), "# a");
  });

  it("is then upgraded to Talos 1.15, and has no further changes", async () => {
    cluster.editRelease((release) => Object.assign(release, { talos: "v1.15.0" }));
    await cluster.succeed("up luna");
    await cluster.assertComplete();
    assert.deepEqual(await versions(), Array(4).fill("Talos (v1.15.0)"));
    assert.deepEqual(await cluster.secrets(), ["before"]);
    assert.deepEqual((await cluster.succeed("preview luna --refresh")).changes, []);
  });
});
