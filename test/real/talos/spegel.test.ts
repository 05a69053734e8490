/**
 * Spegel on two nodes whose first address is IPv6, beside registry mirrors of the site.
 * @needs ip tar
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { ownAddress } from "./support/bucket.ts";
import { deployAddons, deployAddonsForSuite, platformCluster } from "./support/platform.ts";
import { Registry } from "./support/registry.ts";
import { within } from "./support/wait.ts";

const cluster = await platformCluster();

/** Returns when containerd on the node has pulled the image for a pod. */
async function pull(nodeName: string, image: string): Promise<void> {
  const name = `pull-${randomUUID()}`;
  const spec = { nodeName, restartPolicy: "Never", containers: [{ name: "pull", image, command: ["none"] }] };
  await cluster.create([{ apiVersion: "v1", kind: "Pod", metadata: { name }, spec }]);
  await within(180, async () => {
    const [{ imageID, state }] = (await cluster.get(`pod ${name}`)).status.containerStatuses;
    assert.ok(imageID, `${nodeName}: ${JSON.stringify(state)}`);
  });
  await cluster.kubectl("delete", "pod", name, "--wait=false");
}

describe("Spegel on real Talos", () => {
  const mirror = new Registry();
  let url = "";

  /** These registries do not exist, so an image can only come from the mirror or from a node. */
  const [first, second] = ["first.invalid", "second.invalid"];
  const newImage = (registry: string): string => `${registry}/${mirror.addImage(cluster.site.folder)}`;

  function setMirrors(...registries: string[]): void {
    const registryMirrors = Object.fromEntries(registries.map((name) => [name, [url]]));
    cluster.edit((config) => Object.assign(config.machine, { registryMirrors }));
  }

  async function assertShared(registry: string, from: string, to: string): Promise<void> {
    const image = newImage(registry);
    await pull(from, image);
    const manifest = `${url}/v2${image.slice(registry.length).replace(":", "/manifests/")}`;
    assert.equal((await fetch(manifest)).status, 200);
    mirror.deleteImages();
    assert.equal((await fetch(manifest)).status, 404);
    await pull(to, image);
  }

  before(async () => {
    url = await mirror.listen(ownAddress());
    setMirrors(first);
    cluster.edit((config) => Object.assign(config, { acceptRisks: { "spegel-shares-images": true } }));
  });
  after(() => mirror.close());
  deployAddonsForSuite(cluster, { spegel: true });

  it("keeps the site's mirror in use on each node", async () => {
    await cluster.kubectl("rollout", "status", "daemonset/spegel", "--namespace=spegel", "--timeout=9s");
    for (const { name } of cluster.facts.nodes) await pull(name, newImage(first));
  });

  it("gives each node an image that only the other node has", async () => {
    await assertShared(first, "lunacp01", "lunawk01");
    await assertShared(first, "lunawk01", "lunacp01");
  });

  it("uses a mirror that is added later, and still shares images", async () => {
    setMirrors(first, second);
    await deployAddons(cluster, {});
    await assertShared(second, "lunacp01", "lunawk01");
    await assertShared(first, "lunawk01", "lunacp01");
  });
});
