import assert from "node:assert/strict";
import { checkShared } from "../../../src/config/check-value.ts";
import { siteOf } from "../../../src/lab/initial-site.ts";
import { sharedValue } from "../../support/site.ts";

describe("the content of a storage", () => {
  it("can be that of the stock storage local, and reaches the lab's hosts", () => {
    const content = ["iso", "vztmpl", "backup"];
    const proxmox = {
      hosts: { pve01: {} },
      storages: { local: { content }, "local-lvm": { content: ["images", "rootdir"] } },
      imageStorage: "local",
      diskStorage: "local-lvm",
    };
    const { config: shared, problems } = checkShared(
      { releases: sharedValue().releases, proxmox },
      "Pulumi.shared.yaml",
    );
    assert.deepEqual(problems, []);
    assert.deepEqual(shared && siteOf({ shared, clusters: {} }).storages.local?.content, content);
  });
});
