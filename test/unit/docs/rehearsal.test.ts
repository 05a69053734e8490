import assert from "node:assert/strict";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { mergeValues } from "../../../src/addons/merge.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { checkCluster } from "../../../src/program/plan/plan.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { fleet } from "../../support/fleet.ts";
import { sectionOf, stepsIn } from "../../support/page-commands.ts";

describe("the rehearsal in docs/lost-nodes.md", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-rehearsal-"));
  after(() => rmSync(folder, { recursive: true }));

  const settingsIn = (markdown: string) => parse(/```ya?ml\n(.*?)```/s.exec(markdown)?.[1] ?? assert.fail("no YAML"));
  function add(stack: string, config: object): void {
    const file = join(folder, `Pulumi.${stack}.yaml`);
    writeFileSync(file, stringify(mergeValues(parse(readFileSync(file, "utf8")), { config })));
  }

  it("leaves no open decision in the clone", () => {
    cpSync(fleet, folder, { recursive: true });
    const [application = ""] = stepsIn(sectionOf("docs/lost-nodes.md#rehearse-it-in-the-lab"));
    const { backup } = settingsIn(sectionOf("docs/backups.md#set-up-backups"));
    add("shared", { "orrery:shared": { backup: { ...backup, publicKey: ownBackupSettings.publicKey } } });
    add("luna", { "orrery:cluster": settingsIn(application) });
    const { plan, problems } = checkCluster("luna", readStackFiles(folder));
    assert.deepEqual([problems, plan?.decisions ?? []], [[], []]);
  });
});
