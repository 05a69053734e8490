import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { parse, stringify } from "yaml";
import { mergeValues } from "../../../src/addons/merge.ts";
import { commandsIn, labCommandsOf, sectionOf, stepsIn } from "../../support/page-commands.ts";
import { linkOrrery, typeCommands } from "../support/follow-page.ts";

const section = "docs/lost-nodes.md#rehearse-it-in-the-lab";

const settingsIn = (markdown: string) => parse(/```ya?ml\n(.*?)```/s.exec(markdown)?.[1] ?? assert.fail("no YAML"));

describe(`a new user who follows ${section}`, function () {
  this.timeout(1_800_000);
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-rehearsal-"));
    linkOrrery(folder);
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  function addSettings(stack: string, key: string, settings: object): void {
    const file = join(folder, `Pulumi.${stack}.yaml`);
    writeFileSync(file, stringify(mergeValues(parse(readFileSync(file, "utf8")), { config: { [key]: settings } })));
  }

  const type = (commands: string[]) => typeCommands(folder, commands);

  it("gets a file back after destroying its node's VM, with the steps that status prints", async () => {
    const [application, fill, lose, repair, check] = stepsIn(sectionOf(section));
    await type(labCommandsOf("docs/first-cluster.md").filter((command) => command.includes(" init ")));
    const publicKey = await identityToRecipient(await generateX25519Identity());
    const { backup } = settingsIn(sectionOf("docs/backups.md#set-up-backups"));
    addSettings("shared", "orrery:shared", { backup: { ...backup, publicKey } });
    addSettings("luna", "orrery:cluster", settingsIn(application));

    await type(commandsIn(fill));
    const [pods, vms, ...destruction] = commandsIn(lose);
    const lists = await type([pods, vms]);
    const [, , vmId] = /^notes-0 [^\n]* (lunawk\d+)\n.*? (\d+) \1 /ms.exec(lists) ?? assert.fail(lists);
    await type(destruction.map((command) => command.replace("<vmid>", vmId)));
    const [, read] = commandsIn(check);
    assert.match(await type([`! ${read}`]), /error dialing backend/);

    const [status] = commandsIn(repair);
    const followed: string[] = [];
    for (;;) {
      const report = await type([status]);
      if (/^luna: healthy/m.test(report)) break;
      const step = /next: [^`\n]*`(npx orrery [^`]+)`/.exec(report)?.[1] ?? assert.fail(report);
      assert.ok(step.includes(" --lab") && !followed.includes(step), report);
      followed.push(step);
      await type([step]);
    }
    assert.deepEqual(
      followed.map((step) => step.split(" ")[2]),
      ["up", "restore"],
    );
    assert.match(await type(commandsIn(check)), /note\.txt\nhello\n$/);
  });

  it("reaches no real qm, and learns what needs a real cluster", async () => {
    for (const name of ["qm", "pvesm", "helm"]) {
      writeFileSync(join(folder, "node_modules/.bin", name), "#!/bin/sh\necho REAL\n", { mode: 0o755 });
    }
    const transcript = await type([
      "npx orrery exec --lab qm status 102011",
      "npx orrery exec --lab sh -c 'qm status 102011'",
      "! npx orrery exec qm status 102011 --lab",
      "! npx orrery exec --lab pvesm status",
      "! npx orrery exec --stack luna --lab helm list",
    ]);
    assert.doesNotMatch(transcript, /REAL/);
    assert.equal(transcript.match(/^status: running$/gm)?.length, 2);
    assert.equal(transcript.match(/that needs a real cluster/g)?.length, 2);
  });
});
