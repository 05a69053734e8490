import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { stringify } from "yaml";
import { select } from "../../../src/cli/cluster-state/stack-selection.ts";
import { copyStackFiles, withChangedStackFiles } from "../../../src/cli/engine/work-copy.ts";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { ConfigError, describe as text } from "../../../src/config/problems.ts";
import { sharedValue } from "../../support/site.ts";

describe("patches in files and as text", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-patches-"));
    write("Pulumi.shared.yaml", stringify({ config: { "orrery:shared": sharedValue() } }));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function write(name: string, content: string | Buffer) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  const cluster = (value: object) =>
    write("Pulumi.sol.yaml", stringify({ config: { "orrery:cluster": { id: 101, release: "stable", ...value } } }));
  const patchesIn = (place: string) => readStackFiles(place).clusters.sol?.machine.patches;
  const selected = () => select(folder, { verb: "up", stacks: ["sol"], lab: true });
  const sysctl = (value: string) => ({ machine: { sysctls: { "vm.swappiness": value } } });

  function problems(value: object): string[] {
    cluster(value);
    try {
      selected();
      return [];
    } catch (error) {
      assert.ok(error instanceof ConfigError);
      return error.problems.map((problem) => text(problem).replace("Pulumi.sol.yaml: orrery:cluster.", ""));
    }
  }

  it("give the same patch in every form", () => {
    write("patches/a.yaml", `\uFEFF# note\r\n---\r\n${stringify(sysctl("1")).replaceAll("\n", "\r\n")}---\r\n`);
    const patches = [
      "@./patches/a.yaml",
      "patches/a.yaml",
      { file: "patches/a.yaml" },
      stringify(sysctl("1")),
      sysctl("1"),
    ];
    cluster({ machine: { patches }, workers: { wk: { patches } } });
    const expected = patches.map(() => sysctl("1"));
    assert.deepEqual(
      [patchesIn(folder), readStackFiles(folder).clusters.sol?.workers.wk?.patches],
      [expected, expected],
    );
  });

  it("have numbers as Talos reads them", () => {
    const patch = "machine: { nodeLabels: { version: 1.30 }, files: [{ permissions: 0644 }, { permissions: 0o600 }] }";
    cluster({ machine: { patches: [patch] } });
    const files = [{ permissions: 0o644 }, { permissions: 0o600 }];
    assert.deepEqual(patchesIn(folder), [{ machine: { nodeLabels: { version: "1.30" }, files } }]);
  });

  it("have numbers with underscores, unless they are quoted or in a map of texts", () => {
    cluster({ machine: { patches: ['machine: { env: { A: 1_000 }, a: { mtu: 9_000, name: "9_000" } }'] } });
    assert.deepEqual(patchesIn(folder), [{ machine: { env: { A: "1_000" }, a: { mtu: 9000, name: "9_000" } } }]);
  });

  it("change the plan when only their file changes", () => {
    cluster({ machine: { patches: ["@a.yaml"] } });
    const plans = ["1", "2"].map((value) => {
      write("a.yaml", stringify(sysctl(value)));
      return selected().plans.sol?.config.machine.patches;
    });
    assert.deepEqual(plans, [[sysctl("1")], [sysctl("2")]]);
  });

  it("are in the copies of the stack files", async () => {
    write("talos/all/a.yaml", stringify(sysctl("1")));
    cluster({ machine: { patches: ["@talos/all/a.yaml"] } });
    const folders = foldersOf(folder, true);
    copyStackFiles(folders, true);
    assert.deepEqual(patchesIn(folders.work), [sysctl("1")]);
    assert.deepEqual(await withChangedStackFiles(folders, {}, async (copy) => patchesIn(copy)), [sysctl("1")]);
    assert.equal(readFileSync(join(folder, "talos/all/a.yaml"), "utf8"), stringify(sysctl("1")));
  });

  it("are reported with their own indexes", () => {
    write("broken.yaml", "machine:\n\tenv: {}\n");
    write("two.yaml", "machine: { env: { A: b } }\n---\nmachine: { sysctl: {} }\n");
    write("large.yaml", "#".repeat(2 * 1024 * 1024 + 1));
    write("utf16.yaml", Buffer.from("\uFEFFmachine: {}", "utf16le"));
    const removal = { op: "remove", path: "/cluster/apiServer/admissionControl" };
    const files = ["@none.yaml", "@broken.yaml", "@large.yaml", "@utf16.yaml", "@../a.yaml"];
    const patches = [...files, 7, `a: ${"b".repeat(2 * 1024 * 1024)}`, removal, "@two.yaml"];
    assert.deepEqual(problems({ machine: { patches } }), [
      "machine.patches[0]: none.yaml does not exist",
      "machine.patches[1]: broken.yaml in line 2, column 1: is indented with a tab (expected spaces)",
      "machine.patches[2]: large.yaml is larger than 2 MiB",
      "machine.patches[3]: utf16.yaml is not UTF-8 text; save it as UTF-8",
      'machine.patches[4]: is not a valid file name (found "../a.yaml", expected a relative path in the folder of the stack file, outside of components and vendor)',
      'machine.patches[5]: is not a patch (expected keys and values, YAML as text, or a file such as "@patches/kubelet.yaml")',
      "machine.patches[6]: is larger than 2 MiB (load large manifests with cluster.extraManifests)",
      "machine.patches[7]: is a JSON patch (expected a strategic merge patch such as { machine: { ... } }; write { cluster: { apiServer: { admissionControl: { $patch: delete } } } })",
      'machine.patches[8][1].machine.sysctl: Talos rejects it: unknown key (did you mean "sysctls"?)',
    ]);
  });

  it("cannot contain secrets in plain text", () => {
    write("a.yaml", "machine: { registries: { config: { example.net: { auth: { password: hunter2 } } } } }");
    const [problem = "", ...others] = problems({ machine: { patches: ["@a.yaml"] } });
    assert.match(problem, /^machine\.patches\[0\]\.machine\.registries.*\.password: is a secret in plain text/);
    assert.deepEqual([problem.includes("hunter2"), others], [false, []]);
  });

  it("keep their indexes after an invalid entry of another list", () => {
    const machine = {
      role: "worker",
      suffix: 41,
      interface: "eth0",
      installDisk: "/dev/sda",
      patches: [{ machin: {} }],
    };
    const paths = problems({ metal: ["box", machine] }).map((line) => line.split(":")[0]);
    assert.deepEqual(paths, ["metal[0]", "metal[1].patches[0].machin"]);
  });
});
