import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { globSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { writeAtomically } from "../../../machines/tools/write-atomically.ts";
import { downstream, named, sol } from "../../real/servers/example.ts";
import { sources } from "../../tools/suites/needs.ts";
import { type Job, type Plan, planNightly } from "../../tools/suites/plan.ts";

describe("the nightly tests", () => {
  const root = join(import.meta.dirname, "../../..");
  const imageOf = (program: string) => sources[program]?.image?.split(" ")[1];
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-nightly-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function planWith(file: string, text = ""): Plan {
    writeAtomically(join(folder, "test/real", file), text);
    return planNightly(folder);
  }

  it("have each file in the workflow's matrix, or in its summary with a reason", () => {
    const { files, real } = parse(readFileSync(join(root, ".github/workflows/nightly.yml"), "utf8")).jobs;
    const env = { ...process.env, GITHUB_OUTPUT: join(folder, "output"), GITHUB_STEP_SUMMARY: join(folder, "summary") };
    execFileSync("bash", ["-ec", files.steps.at(-1).run], { cwd: root, env, stdio: "ignore" });
    const jobs: Job[] = JSON.parse(readFileSync(env.GITHUB_OUTPUT, "utf8").replace(/^jobs=/, ""));
    const manual = readFileSync(env.GITHUB_STEP_SUMMARY, "utf8").match(/(?<=^- )\S+(?=: \w)/gm) ?? [];
    const names = [...new Set(jobs.map(({ name }) => name.split(" ")[0])), ...manual];
    const all = globSync("**/*.test.ts", { cwd: join(root, "test") }).filter((file) => !/^(lab|unit)\//.test(file));
    assert.deepEqual(names.map((name) => `real/${name}.test.ts`).sort(), all.sort());
    assert.deepEqual(new Set(JSON.stringify(real).match(/(?<=matrix\.)\w+/g)), new Set(Object.keys(jobs[0])));
  });

  it("run a new file for Talos in VMs, with the needs of its support files", () => {
    planWith("talos/support/one.ts", "/** @needs kubernetes-provider */");
    const [job] = planWith("talos/new.test.ts", 'import { one } from "./support/one.ts";').jobs;
    assert.match(job.script, /install resource kubernetes [\d.]+\n\S+qemu\.sh npm run test:real:talos -- new$/);
    assert.ok(job.asRoot && job.apt.includes("qemu"));
  });

  it("install what a file of servers needs, and fail if it skips a test", () => {
    const [job] = planWith("servers/new.test.ts", "/**\n * @needs dig socat\n * @needs bao socat\n */").jobs;
    assert.deepEqual([job.apt, job.conda, job.images], ["bind9-dnsutils", "socat", sources.bao.image]);
    assert.match(job.script, /--fail-zero .* --exit test\/real\/servers\/new\.test\.ts --forbid-pending$/);
  });

  for (const [file, text, message] of [
    ["other/new", "", "test/real/other/new.test.ts has no command; add it to test/tools/suites/suites.ts"],
    ["kubernetes/new", "", "test/real/kubernetes/new.test.ts has no command; add it to test/tools/suites/suites.ts"],
    ["talos/new", "/** @driver xen */", 'test/real/talos/new.test.ts: @driver must be docker or qemu, got "xen"'],
    [
      "servers/new",
      "/** @needs x */",
      'servers/new needs "x"; add it to test/tools/suites/needs.ts or test/real/servers/images.txt',
    ],
  ]) {
    it(`refuse a file that they cannot run: ${file}`, () => {
      assert.throws(() => planWith(`${file}.test.ts`, text), { message });
    });
  }

  it("run the pinned versions, where a chart has the version of its program", () => {
    const addons = [...sol.addons, ...downstream.addons.dev];
    const same = ["capsule", "capsule-proxy", "cluster-api-operator", "crossplane", "external-secrets"];
    const pairs = [
      ...same.map((name) => [name, name]),
      ["cert-manager-controller", "cert-manager"],
      ["addon-controller", "sveltos"],
    ];
    for (const [program, addon] of pairs) {
      assert.equal(imageOf(program)?.split(":v")[1], named(addons, addon).chart?.version.replace(/^v/, ""), program);
    }
  });
});
