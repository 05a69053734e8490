import assert from "node:assert/strict";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { removeTornSidecars } from "../../../../src/cli/backend/sidecars.ts";

describe("src/cli/backend: torn sidecars", () => {
  const files: [name: string, text: string, isDeleted: boolean][] = [
    ["stacks/orrery/luna.json", "{", false],
    ["stacks/orrery/luna.json.bak", "{", false],
    ["stacks/orrery/luna.json.18f7.tmp", "{", false],
    ["stacks/orrery/luna.json.attrs", "", true],
    ["stacks/orrery/luna.json.bak.attrs", '{"user.cache_control"', true],
    ["stacks/orrery/sol.json.attrs", "", true],
    ["stacks/orrery/sol.pulumi-tags", "", true],
    ["stacks/orrery/terra.json.attrs", "{}", false],
    ["stacks/other/luna.json.attrs", "", false],
    ["locks/organization/orrery/luna/a.json", "", true],
    ["locks/organization/orrery/luna/b.json.18f7.tmp", "", true],
    ["locks/organization/orrery/luna/c.json", "{}", false],
    ["history/orrery/luna/luna-1.history.json", "", false],
    ["history/orrery/luna/luna-2.history.json", "", true],
    ["history/orrery/sol/sol-3.history.json", "{}", false],
  ];
  let folder = "";
  const pathOf = (name: string) => join(folder, ".pulumi", name);
  const deleted = () => files.flatMap(([name]) => (existsSync(pathOf(name)) ? [] : name));

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-sidecars-"));
    writeFileSync(join(folder, "Pulumi.yaml"), "name: orrery\nruntime: nodejs\n");
    for (const [name, text] of files) {
      mkdirSync(dirname(pathOf(name)), { recursive: true });
      writeFileSync(pathOf(name), text);
      utimesSync(pathOf(name), 0, 0);
    }
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("are deleted for all stacks of the project, and no state is", async () => {
    await removeTornSidecars(folder, { PULUMI_BACKEND_URL: pathToFileURL(folder).href });
    assert.deepEqual(
      deleted(),
      files.flatMap(([name, , isDeleted]) => (isDeleted ? name : [])),
    );
  });

  it("don't include the lock that a running engine is writing", async () => {
    const lock = pathOf("locks/organization/orrery/sol/d.json");
    mkdirSync(dirname(lock));
    writeFileSync(`${lock}.18f7.tmp`, "");
    const removal = removeTornSidecars(folder, { PULUMI_BACKEND_URL: pathToFileURL(folder).href });
    assert.ok(existsSync(`${lock}.18f7.tmp`));
    writeFileSync(`${lock}.18f7.tmp`, "{}");
    renameSync(`${lock}.18f7.tmp`, lock);
    await removal;
    assert.ok(existsSync(lock));
  });

  it("stay in a folder that is not the backend", async () => {
    await removeTornSidecars(folder, { PULUMI_BACKEND_URL: "s3://states" });
    await removeTornSidecars(folder, { PULUMI_BACKEND_URL: pathToFileURL(join(folder, "nowhere")).href });
    assert.deepEqual(deleted(), []);
  });
});
