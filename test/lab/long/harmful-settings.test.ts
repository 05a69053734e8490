import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { exampleKey } from "../../../src/addons/backup-store.ts";
import { ConfigError } from "../../../src/config/problems.ts";
import { backUp } from "../../../src/features/backups/cli/commands.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { caseFolder } from "../../unit/program/plan/cases.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("a setting that only deployed clusters can have", () => {
  const site = new TestSite([]);
  after(() => site.remove());
  const setCondition = (condition: string) =>
    site.edit("x", (config) =>
      Object.assign(config, { rollout: { healthChecks: [{ resource: "nodes", condition }] } }),
    );
  const setKey = (publicKey: string) =>
    site.edit("x", (config) =>
      Object.assign(config, { addons: { "talos-backup": { settings: { ...ownBackupSettings, publicKey } } } }),
    );

  it("makes the stack file invalid before the first `up`, and needs a decision afterwards", async () => {
    cpSync(caseFolder("add-ipv6"), site.folder, { recursive: true });
    setCondition("Ready=True");
    for (const line of ["preview x", "up x"]) await assert.rejects(site.run(line), ConfigError);
    setCondition("Ready");
    setKey(ownBackupSettings.publicKey);
    await site.succeed("up x");
    setCondition("Ready=True");
    const { x } = await site.succeed("preview x --only");
    assert.match(x?.warnings.join() ?? "", /needs a decision.*is not the type of a condition/s);
    await assert.rejects(site.succeed("up x --only"), /is not the type of a condition/);
  });

  it("is the example key, about which a preview and `backup` warn", async () => {
    setKey(exampleKey);
    await assert.rejects(site.succeed("preview x --only"), /is the key of an example/);
    await site.withEngine("x", async ({ state }) => {
      await state.edit((now) => JSON.parse(JSON.stringify(now).replaceAll(ownBackupSettings.publicKey, exampleKey)));
    });
    const { x } = await site.succeed("preview x --only");
    assert.match(x?.warnings.join() ?? "", /is the key of an example/);
    const lines: string[] = [];
    const options = { display: () => silent, stop: neverStopped };
    await backUp("x", { lab: true, folder: site.folder }, { options, log: (line) => void lines.push(line) });
    assert.match(lines.join(), /warning: publicKey: is the key of an example/);
  });
});
