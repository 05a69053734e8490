import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ProxmoxState } from "../../../src/lab/proxmox/state.ts";
import { withPulumi } from "../support/automation.ts";
import { setTalos } from "../support/common-sites.ts";
import { asAdministrator } from "../support/other-guests.ts";
import { TestSite } from "../support/site.ts";

describe("boot images with guests and files of others", () => {
  let site: TestSite;
  let image: string;
  const files = () => site.world().parts.proxmox?.files ?? assert.fail();
  const change = (change: (state: ProxmoxState) => void) =>
    site.changeWorld(({ parts }) => change(parts.proxmox ?? assert.fail()));
  const destroy = async () =>
    (await withPulumi(site, "shared", (stack, options) => stack.destroy({ ...options, runProgram: true }))).join("\n");
  const insert = () =>
    asAdministrator(site, (admin) =>
      admin.create(200, "trial", { nodeName: "pve02", started: false, cdrom: { interface: "ide3", fileId: image } }),
    );
  const retire = () => {
    setTalos(site, "v1.14.0");
    site.edit("shared", (config) => Object.assign(config, { retiredImages: "remove" }));
  };

  beforeEach(async () => {
    site = new TestSite(["shared"]);
    await site.deploy("shared");
    [image = ""] = Object.keys(files());
  });
  afterEach(() => site.remove());

  it("keeps a former image while it is in the drive of any VM, or while a VM cannot be read", async () => {
    await insert();
    retire();
    await site.succeed("up shared --refresh");
    assert.ok(files()[image]);
    change((state) => Object.assign(state, { offlineHosts: ["pve02"] }));
    await site.succeed("up shared");
    assert.ok(files()[image]);
    change((state) => delete Object.assign(state, { offlineHosts: [] }).vms[200]?.config.cdrom);
    await site.succeed("up shared");
    assert.equal(files()[image], undefined);
  });

  it("leaves it to other sites when its host is removed or the stack is destroyed", async () => {
    site.edit("shared", (config) => {
      Object.assign(Object(config.proxmox), { imageStorage: "local" }).storages.local = { content: ["iso"] };
    });
    await site.succeed("up shared");
    const before = files();
    assert.ok(before[image] && Object.keys(before).some((key) => key.startsWith("pve02/")));
    await insert();
    site.edit("shared", (config) => delete Object(config.proxmox).hosts.pve02);
    await site.succeed("up shared");
    assert.deepEqual([await destroy(), files()], ["", before]);
  });

  function storeAsEarlierRelease(): void {
    const path = ".orrery/lab/state/.pulumi/stacks/orrery/shared.json";
    const text = site.read(path).replaceAll(/"(retainOnDelete|retainsFiles)": true/g, '"$1": false');
    writeFileSync(join(site.folder, path), text.replaceAll("retired-boot-image", "used-boot-image"));
  }

  it("leaves it if a destroy is the first run on the state of an earlier release", async () => {
    storeAsEarlierRelease();
    await site.succeed("destroy shared --yes");
    assert.deepEqual(Object.keys(files()), [image]);
  });

  it("leaves it after an `up` without changes on the state of an earlier release", async () => {
    storeAsEarlierRelease();
    await site.succeed("up shared");
    assert.deepEqual([await destroy(), Object.keys(files())], ["", [image]]);
  });

  it("is not pruned by a token without Datastore.Allocate, which is told how to go on", async () => {
    change((state) => Object.assign(state, { keepsFiles: true }));
    retire();
    await assert.rejects(
      site.succeed("up shared"),
      /token lacks Datastore.Allocate on \/storage\/resources.* delete the file/,
    );
    change((state) => delete state.files[image]);
    await site.succeed("up shared");
  });

  it("refuses a destroy, and the removal of its host, while it is in a drive", async () => {
    site.edit("shared", (config) => {
      config.retiredImages = "remove";
      Object.assign(Object(config.proxmox), { imageStorage: "local" }).storages.local = { content: ["iso"] };
    });
    await site.succeed("up shared");
    image = image.replace("resources:", "local:");
    await insert();
    const before = files();
    const reason = /cannot delete the boot image local:\S+ on pve02, because it is in a drive of VM 200/;
    assert.match(await destroy(), reason);
    site.edit("shared", (config) => delete Object(config.proxmox).hosts.pve02);
    await assert.rejects(site.succeed("up shared"), reason);
    assert.deepEqual(files(), before);
  });

  it("does not delete another file with its name, even after a refresh", async () => {
    site.edit("shared", (config) => Object.assign(config, { retiredImages: "remove" }));
    const foreign = { contentType: "iso", sizeMiB: 700 };
    change((state) => Object.assign(state.files, { [image]: foreign }));
    const reason = /because another file has taken its name \(734003200 bytes instead of 115343360\); rename/;
    assert.match(await destroy(), reason);
    await site.succeed("up shared --refresh");
    assert.deepEqual(await withPulumi(site, "shared", (stack, options) => stack.up(options)), []);
    retire();
    await assert.rejects(site.succeed("up shared"), reason);
    assert.deepEqual(files(), { [image]: foreign });

    const renamed = { "resources:iso/mine.iso": foreign };
    change((state) => Object.assign(state, { files: renamed }));
    assert.deepEqual([await destroy(), files()], ["", renamed]);
  });
});
