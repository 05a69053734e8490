import assert from "node:assert/strict";
import { existsSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { shellWord } from "../../../src/model/shell-word.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { run } from "../../../src/util/run-tool.ts";
import { ProgramSite } from "../support/program-site.ts";

describe("hints in the lab for a Cluster with arguments", () => {
  const site = new ProgramSite();

  async function shell(line: string): Promise<string> {
    const { code, stdout, stderr } = await run("sh", ["-c", line], { cwd: projectFolder, timeoutSeconds: 170 });
    return `${code} ${stdout}${stderr}`;
  }

  const orrery = (words: string) => shell(`npm run -s fleet -- --lab --folder ${shellWord(site.folder)} ${words}`);
  const follow = (hint: string) => shell(`${hint} --non-interactive`);

  before(async () => {
    await site.deploy("shared");
    for (const name of ["node_modules", "package.json", "tools"])
      symlinkSync(join(projectFolder, name), join(site.folder, name));
    writeFileSync(join(site.folder, "patch.yaml"), "machine: { sysctls: { vm.swappiness: '1' } }");
    const args = {
      id: 102,
      release: "stable",
      network: { mode: "vlan" },
      controlPlanes: { count: 1, patches: [{ file: "patch.yaml" }] },
      workers: {},
    };
    writeFileSync(
      join(site.folder, "index.ts"),
      `import { Cluster } from ${JSON.stringify(join(projectFolder, "src/program/public.ts"))};
new Cluster("luna", ${JSON.stringify(args)}, { folder: import.meta.dirname });`,
    );
  });
  after(() => site.remove());

  it("deploy the cluster, and leave the files of the site alone", async () => {
    const refusal = await orrery("exec --stack luna kubectl get nodes");
    const [, hint] = /is not deployed; run (.*)/.exec(refusal) ?? assert.fail(refusal);
    assert.match(await follow(`${hint} --yes --skip-preview`), /^0 /);
    assert.equal(site.vmCount(), 1);
    assert.equal(site.read("Pulumi.luna.yaml"), "config: {}\n");
    assert.equal(existsSync(join(site.folder, "vendor")), false);
    assert.doesNotMatch(JSON.stringify(site.resources()), /--folder/);
  });

  it("preview the cluster", async () => {
    const status = await orrery("status luna");
    const [, hint] = /change your program, then: (.*)/.exec(status) ?? assert.fail(status);
    assert.match(await follow(hint), /^0 .* unchanged/s);
  });
});
