import assert from "node:assert/strict";
import { existsSync, globSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { guards } from "../../../src/model/guards.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { groups } from "../../tools/mutation/groups.ts";
import { scoreLines, shortfalls, survivorLines } from "../../tools/mutation/report.ts";
import { fileOf, groupsOf, patternsOf, selectGroups } from "../../tools/mutation/select.ts";

describe("the mutation tests", () => {
  const read = (file: string): string => readFileSync(join(projectFolder, file), "utf8");
  const files = groups.flatMap(({ sources }) => sources.map(fileOf));

  it("list files and functions that exist, and each source once", () => {
    const all = [...files, ...groups.flatMap(({ tests }) => tests)];
    const missing = all.filter((file) => !existsSync(join(projectFolder, file)));
    const repeated = files.filter((file, index) => files.indexOf(file) < index);
    const empty = groups.filter(({ sources, tests }) => sources.length === 0 || tests.length === 0);
    assert.deepEqual({ missing, repeated, empty }, { missing: [], repeated: [], empty: [] });
    for (const source of groups.flatMap(({ sources }) => sources)) patternsOf(source, read(fileOf(source)));
  });

  it("have a group for each guard that decides about deletions, data, access or references", () => {
    const mutated = groups.flatMap((group) => group.guards);
    const missing = Object.keys(guards).filter((name) => guards[name].stake !== "other" && !mutated.includes(name));
    const unknown = mutated.filter((name) => !(name in guards));
    assert.deepEqual({ missing, unknown }, { missing: [], unknown: [] }, "correct test/tools/mutation/groups.ts");
  });

  it("have a group for each finder of open decisions", () => {
    const ofFeatures = globSync("src/features/*/plan/planning.ts", { cwd: projectFolder });
    const finders = ["src/program/plan/guards/open-decisions.ts", ...ofFeatures].flatMap((list) =>
      [...read(list).matchAll(/import \{[^}]*\b[a-z]\w*Decisions\b[^}]*\} from "(.+)"/g)].map(([, path]) =>
        posix.join(posix.dirname(list), path),
      ),
    );
    assert.ok(finders.includes("src/features/downstream/guards/access-decisions.ts"));
    const missing = finders.filter((file) => !files.includes(file) && !file.startsWith("src/model/"));
    assert.deepEqual(missing, [], "add them to test/tools/mutation/groups.ts");
  });

  it("select the lines of functions", () => {
    const text = "import a;\nfunction one() {\n  if (a) {\n  }\n}\n\nexport async function oneMore<T>(\n): T {\n}\n";
    assert.deepEqual(patternsOf("a.ts", text), ["a.ts"]);
    assert.deepEqual(patternsOf("a.ts#oneMore,one", text), ["a.ts:7-9", "a.ts:2-5"]);
    assert.throws(() => patternsOf("a.ts#on", text), /a.ts has no function on;/);
  });

  it("select the groups of guards", () => {
    const some = [{ guards: ["disks"] }, { guards: ["quorum"] }, { guards: ["state", "disks"] }];
    assert.deepEqual(groupsOf(some, ["disks"]), [some[0], some[2]]);
    assert.throws(() => groupsOf(some, ["disks", "disk"]), /the guard "disk" is in no group/);
  });

  it("require the minimum of each group, however good the others are", () => {
    const resultOf = (caught: number, missed: number) => {
      const statuses = [...Array(caught).fill("Killed"), ...Array(missed).fill("Survived")];
      return { "a.ts": { source: "", mutants: statuses.map((status) => ({ status })) } };
    };
    const results = new Map([
      ["large", resultOf(900, 0)],
      ["enough", resultOf(9, 1)],
      ["weak", resultOf(89, 10)],
    ]);
    assert.deepEqual(shortfalls(results, 90), ['the tests catch 89% of the mutations in "weak", and must catch 90%']);
  });

  it("select sources by file, by folder and by change", () => {
    const some = [
      { name: "disks", sources: ["vm/a.ts", "vms/b.ts#f"], tests: [] },
      { name: "quorum", sources: ["etcd/c.ts"], tests: [] },
    ];
    const selected = (paths: string[], changed?: string[]) =>
      selectGroups(some, paths, changed).map(({ sources }) => sources);
    assert.deepEqual(selected([]), [["vm/a.ts", "vms/b.ts#f"], ["etcd/c.ts"]]);
    assert.deepEqual(selected(["vm", "etcd/c.ts"]), [["vm/a.ts"], ["etcd/c.ts"]]);
    assert.deepEqual(selected([""]), selected([]), "the project folder");
    assert.deepEqual(selected([], ["README.md", "vms/b.ts"]), [["vms/b.ts#f"]]);
    assert.deepEqual(selected(["etcd"], ["vms/b.ts"]), []);
    assert.throws(() => selected(["vm/z.ts"]), /"vm\/z.ts" is in no group; add it to test\/tools\/mutation\/groups.ts/);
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
