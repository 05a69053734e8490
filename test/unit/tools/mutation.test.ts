import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { projectFolder } from "../../../setup/places.js";
import { groups } from "../../tools/mutation/groups.ts";
import { scoreLines, survivorLines } from "../../tools/mutation/report.ts";
import { selectGroups } from "../../tools/mutation/select.ts";

describe("the mutation tests", () => {
  it("list files that exist, and each source once", () => {
    const files = groups.flatMap(({ sources, tests }) => [...sources, ...tests]);
    const missing = files.filter((file) => !existsSync(join(projectFolder, file)));
    const repeated = groups.flatMap(({ sources }) => sources).filter((file, index, all) => all.indexOf(file) < index);
    assert.deepEqual({ missing, repeated }, { missing: [], repeated: [] });
  });

  it("select sources by file, by folder and by change", () => {
    const some = [
      { name: "disks", sources: ["vm/a.ts", "vms/b.ts"], tests: [] },
      { name: "quorum", sources: ["etcd/c.ts"], tests: [] },
    ];
    const selected = (paths: string[], changed?: string[]) =>
      selectGroups(some, paths, changed).map(({ sources }) => sources);
    assert.deepEqual(selected([]), [["vm/a.ts", "vms/b.ts"], ["etcd/c.ts"]]);
    assert.deepEqual(selected(["vm", "etcd/c.ts"]), [["vm/a.ts"], ["etcd/c.ts"]]);
    assert.deepEqual(selected([""]), selected([]), "the project folder");
    assert.deepEqual(selected([], ["README.md", "vms/b.ts"]), [["vms/b.ts"]]);
    assert.deepEqual(selected(["etcd"], ["vms/b.ts"]), []);
    assert.throws(() => selected(["vm/z.ts"]), /"vm\/z.ts" is in no group; add it to test\/mutation\/groups.ts/);
  });

  it("count code that no test runs as a survivor, and leave out what was not mutated", () => {
    const location = { start: { line: 2, column: 5 }, end: { line: 3, column: 4 } };
    const statuses = ["Killed", "Timeout", "Killed", "Survived", "NoCoverage", "Ignored"];
    const mutants = statuses.map((status) => ({ status, location, replacement: "true" }));
    const files = { "a.ts": { source: "\nif (a &&\n  b) stop();", mutants } };
    assert.deepEqual(survivorLines(files), ["a.ts:2  a && b  ->  true", "a.ts:2  a && b  ->  true  (no test runs it)"]);
    assert.deepEqual(scoreLines(files).at(-1)?.trim().split(/ +/), ["60%", "5", "2", "1", "total"]);
  });
});
