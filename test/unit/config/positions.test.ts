import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { item } from "../../../src/cli/review/markdown-text.ts";
import { callerOf } from "../../../src/config/caller.ts";
import { aboutStack, setInvocation } from "../../../src/config/hint-context.ts";
import { checkStackFiles } from "../../../src/config/load.ts";
import { locatedMessages, resultJson } from "../../../src/config/locations.ts";
import { positionOf } from "../../../src/config/positions.ts";
import { type Problem, describe as sentence } from "../../../src/config/problems.ts";

describe("the position of a problem", () => {
  const file = "Pulumi.luna.yaml";
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery (a) "));
  });
  afterEach(() => {
    setInvocation(undefined);
    rmSync(folder, { recursive: true });
  });
  const write = (name: string, text: string) => {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  };
  const at = (problem: Partial<Problem>) => {
    const position = positionOf({ file, path: "", message: "is wrong", ...problem }, folder);
    return position && Object.values(position).join(":").replace(`${file}:`, "");
  };
  const loaded = () =>
    checkStackFiles(folder)
      .problems.filter((problem) => problem.file === file)
      .map(at);
  const text = `config:
  orrery:cluster:
    id: 102
    workers:
      a: &pool
        count: 3
        labels: { example.net/a: b, "c": d }
      b: *pool
      c:
        <<: [*pool]
        cores: &n 2
      v1.2: { cores: *n }
    machine:
      patches:
        - "@patches/a.yaml"
        - file: patches/a.yaml
        - machine: { time: 1 }
`;
  const cases: [what: string, path: string, position: string, more?: Partial<Problem>][] = [
    ["a wrong value", "id", "3:9", { value: 102 }],
    ["a key without a wrong value", "id", "3:5"],
    ["an unknown key", "id", "3:5", { value: 102, keyFault: "unknown" }],
    ["a missing key", "release", "2:3"],
    ["a key below a missing one", "machine.oidc.issuerUrl", "13:5"],
    ["a quoted key in flow style", 'workers.a.labels["example.net/a"]', "7:34", { value: "b" }],
    ["a value behind an alias", "workers.b.count", "6:16", { value: 3 }],
    ["a key that an alias lacks", "workers.b.cores", "8:7"],
    ["a merged value", "workers.c.count", "6:16", { value: 3 }],
    ["a key with a dot that the path does not quote", "workers.v1.2.cores", "12:22", { value: 2 }],
    ["an entry of a list", "machine.patches[2].machine.time", "17:22"],
    ["a patch as a whole", "machine.patches[0]", "15:11"],
    ["a key in a patch file", "machine.patches[0][0].machine.time", "patches/a.yaml:2:3"],
    ["a key in its second document", "machine.patches[1][1].name", "patches/a.yaml:6:1"],
  ];
  for (const [what, path, position, more] of cases) {
    it(`is found for ${what}, also with a byte order mark and CRLF`, () => {
      for (const saved of [(plain: string) => plain, (plain: string) => `\ufeff${plain.replaceAll("\n", "\r\n")}`]) {
        write(file, saved(text));
        write("patches/a.yaml", saved("machine:\n  time: 1\n---\n---\nkind: A\nname: b\n"));
        assert.equal(at({ path: `orrery:cluster.${path}`, ...more }), position);
      }
    });
  }

  it("does not count a byte order mark as a column", () => {
    write(file, '\ufeff{"config": {"orrery:cluster": {"id": 999, "release": "a"}}}');
    assert.ok(loaded().includes("1:38"), String(loaded()));
  });

  it("is that of a syntax error, in a stack file, a patch or a manifest", () => {
    write(file, "config:\n  orrery:cluster:\n    id: *a\n");
    assert.deepEqual(loaded(), ["3:9"]);
    const cluster = {
      id: 1,
      release: "a",
      machine: { patches: ["@a.yaml"] },
      addons: { a: { manifests: ["@b.yaml"] } },
    };
    write(file, JSON.stringify({ config: { "orrery:cluster": cluster } }));
    write("a.yaml", "machine:\n  a: *b\n");
    write("b.yaml", "kind: A\n\nb: *c\n");
    assert.deepEqual(
      loaded().filter((position) => position?.includes(".yaml")),
      ["a.yaml:2:6", "b.yaml:3:4"],
    );
  });

  it("is the start of an empty file, and is missing without a file", () => {
    assert.equal(at({}), undefined);
    write(file, "");
    assert.deepEqual(loaded(), ["1:1"]);
  });

  describe("in a message", () => {
    const problem = { file, path: "orrery:cluster.id", message: "is taken" };
    const message = "orrery:cluster.id: is taken";
    const from = (cwd: string) => setInvocation({ lab: true, site: { folder, cwd } });
    beforeEach(() => write(file, text));

    it("can be opened from the user's working directory", () => {
      from(folder);
      assert.equal(sentence(problem), `${file}:3:5: ${message}`);
      from(dirname(folder));
      assert.equal(sentence(problem), `${folder.slice(dirname(folder).length + 1)}/${file}:3:5: ${message}`);
      from(join(folder, "addons"));
      assert.equal(sentence(problem), `${folder}/${file}:3:5: ${message}`);
    });

    it("is absolute under plain Pulumi, also for a downstream cluster", () => {
      const found = aboutStack({ name: "luna", site: { folder } }, () =>
        aboutStack({ name: "luna/media" }, () => sentence(problem)),
      );
      assert.equal(found, `${folder}/${file}:3:5: ${message}`);
    });

    it("is the call of Cluster for one of its arguments", () => {
      class Cluster {
        call = callerOf(Cluster, folder);
      }
      write("index.mjs", "export default function main(Cluster) {\n  return new Cluster();\n}\n");
      const { call } = createRequire(import.meta.url)(join(folder, "index.mjs")).default(Cluster);
      from(folder);
      const found = aboutStack({ name: "luna", call }, () =>
        aboutStack({ name: "luna", hasArguments: true }, () => sentence(problem)),
      );
      assert.equal(found, "index.mjs:2:10: arguments of Cluster: id: is taken");
    });

    it("is a new field in JSON, whose messages stay the same", () => {
      write("patches/a.yaml", "machine: {}\n");
      const problems = [problem, { ...problem, path: "orrery:cluster.machine.patches[0].machine" }];
      const refusal = () => `refused:\n  ${problems.map(sentence).join("\n  ")}\nat: 12:30:45: done`;
      const plain = refusal();
      from("/nowhere");
      const [cause] = JSON.parse(resultJson([{ message: refusal() }]));
      assert.equal(cause.message, plain);
      assert.deepEqual(cause.locations, locatedMessages(refusal()));
      assert.deepEqual(cause.locations[0], { file: join(folder, file), line: 3, column: 5, message });
      assert.equal(cause.locations[1].file, join(folder, "patches/a.yaml"));
    });

    it("has no path of the runner in the comment of a pull request", () => {
      from("/nowhere");
      assert.equal(item(sentence(problem)), `- \`${file}:3:5\`: \`orrery:cluster.id\`: is taken`);
    });
  });
});
