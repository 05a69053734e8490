import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { TestSite } from "./support/site.ts";

describe("examples/platform in the lab", () => {
  const site = new TestSite(["shared", "sol"], "platform");
  after(() => site.remove());

  it("runs an application from Git in media, with a volume, a certificate and a DNS name", async () => {
    const repository = join(import.meta.dirname, "../../examples/platform/repository");
    cpSync(repository, join(site.folder, "repository"), { recursive: true });
    const { sol } = await site.succeed("up sol");
    assert.deepEqual(
      sol?.warnings.map((text) => text.split(":")[0]),
      ["add-on envoy-gateway"],
    );
    await site.pass(600);
    const { kubernetes, dns, vault } = site.world().parts;
    const [, media] = Object.entries(kubernetes?.clusters ?? {}).find(([key]) => key.endsWith("/media")) ?? [];
    const plex = (type: string) => media?.objects[`${type}/plex/plex`];
    assert.ok(plex("Deployment.apps"));
    const claim = plex("PersistentVolumeClaim.");
    assert.deepEqual([claim?.status?.phase, claim?.spec.storageClassName], ["Bound", "proxmox"]);
    assert.equal(plex("Certificate.cert-manager.io")?.status?.conditions[0].status, "True");
    assert.deepEqual(dns?.media, { "plex.media.example.net": "10.10.50.17" });
    assert.deepEqual(Object.keys(vault ?? {}).sort(), ["downstream-dev", "downstream-media"]);
  });
});
