import assert from "node:assert/strict";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { runCommand } from "../support/command-line.ts";
import { silent, TestSite } from "../support/site.ts";

describe("a total loss with the setting databases of talos-backup", () => {
  const site = new TestSite();
  after(() => site.remove());

  function configure(databases: object): void {
    site.edit("luna", (config) => {
      Object.assign(config, { domain: "luna.example.net", controlPlanes: { count: 1 }, workers: {} });
      config.addons = {
        openebs: { settings: { defaultClass: true } },
        "cert-manager": true,
        openbao: { settings: { replicas: 1, selfSetUp: {} } },
        "cloudnative-pg": true,
        powerdns: true,
        "talos-backup": { settings: { ...ownBackupSettings, databases } },
      };
    });
  }

  it("is preceded by a status that lists the PVC without a backup", async () => {
    configure({ generation: 1 });
    await site.deploy("luna");
    await site.succeed("status luna");
    site.changeWorld(({ parts }) => Object.values(parts.databases ?? {})[0]?.rows.push("zone"));
    await site.pass(3 * 3600);
    const text = renderOutcome(await site.run("status luna"), site.folder);
    assert.match(text, /openbao\/data-openbao-0 +│ volume +│ none/);
    assert.match(text, /powerdns\/powerdns-database +│ database +│ 3 hours old/);
  });

  it("refuses to start the database empty, and warns that OpenBAO does", async () => {
    site.changeWorld(({ parts }) => {
      Object.assign(parts.talos ?? {}, { machines: {} });
      Object.assign(parts.kubernetes ?? {}, { clusters: {} });
      Object.assign(parts.proxmox ?? {}, { vms: {} });
      parts.databases = {};
    });
    await site.run("up luna --only --refresh", silent, { previewFirst: false });
    await runCommand(site, 0, "restore", "luna", "--from", "none");
    const outcome = await site.run("up luna --only --refresh");
    const text = renderOutcome(outcome, site.folder);
    assert.equal(outcome.ok, false);
    assert.match(text, /would start empty, although generation 1 has its backups.*\{ generation: 2, restoreFrom: 1 \}/);
    assert.match(text, /add-on openbao starts empty/);
    assert.deepEqual(site.world().parts.databases, {});
  });

  it("restores the database with the settings of the hint", async () => {
    configure({ generation: 2, restoreFrom: 1 });
    const { luna } = await site.succeed("up luna --only --refresh");
    assert.match(String(luna?.warnings), /does not exist, so it is restored from generation 1/);
    assert.deepEqual(
      Object.values(site.world().parts.databases ?? {}).map(({ rows }) => rows),
      [["zone"]],
    );
  });

  it("reports that a late restoreFrom restores nothing", async () => {
    configure({ generation: 3, restoreFrom: 2 });
    const { luna } = await site.succeed("preview luna --only");
    assert.match(String(luna?.warnings), /database powerdns\/powerdns-database exists and is not restored/);
  });
});
