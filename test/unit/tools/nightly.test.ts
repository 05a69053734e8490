import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { writeAtomically } from "../../../src/util/write-atomically.ts";
import { realFiles } from "../../tools/suites/files.ts";
import { type Job, nightlyJobs } from "../../tools/suites/nightly.ts";

describe("the nightly tests", () => {
  const root = join(import.meta.dirname, "../../..");
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-nightly-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function jobsWith(file: string, text: string): Job[] {
    writeAtomically(join(folder, "test/real", file), text);
    return nightlyJobs(folder);
  }

  it("have a job in the workflow's matrix for each file that is tagged @nightly", () => {
    const { files, real } = parse(readFileSync(join(root, ".github/workflows/nightly.yml"), "utf8")).jobs;
    const env = { ...process.env, GITHUB_OUTPUT: join(folder, "output") };
    execFileSync("bash", ["-ec", files.steps.at(-1).run], { cwd: root, env, stdio: "ignore" });
    const jobs: Job[] = JSON.parse(readFileSync(env.GITHUB_OUTPUT, "utf8").replace(/^jobs=/, ""));
    assert.deepEqual(
      jobs.map(({ name }) => name),
      realFiles(root).flatMap(({ name, command }) => (command === "nightly" ? name : [])),
    );
    assert.deepEqual(new Set(JSON.stringify(real).match(/(?<=matrix\.)\w+/g)), new Set(Object.keys(jobs[0])));
  });

  it("run a new file for Talos in VMs, with the needs of its support files", () => {
    jobsWith("talos/support/one.ts", "/** @needs kubernetes-provider */");
    const [job] = jobsWith("talos/new.test.ts", '/** @nightly */\nimport { one } from "./support/one.ts";');
    assert.match(job.script, /install resource kubernetes [\d.]+\n\S+qemu\.sh npm run test:real:talos -- new$/);
    assert.deepEqual([job.asRoot, job.apt.includes("qemu"), job.environments], [true, true, "kubernetes"]);
  });

  for (const [tag, message] of [
    ["@driver xen", 'talos/new: @driver must be docker or qemu, got "xen"'],
    ["@needs x", 'talos/new needs "x"; add it to test/tools/suites/needs.ts'],
  ]) {
    it(`refuse a file with ${tag}`, () => {
      assert.throws(() => jobsWith("talos/new.test.ts", `/**\n * @nightly\n * ${tag}\n */`), { message });
    });
  }
});
