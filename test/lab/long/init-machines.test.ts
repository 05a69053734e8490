import assert from "node:assert/strict";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { firstRelease } from "../../../src/cli/init/templates.ts";
import { emptyMachine, siteWith } from "../../../src/lab/empty-machines.ts";
import { openLab } from "../../../src/lab/lab.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { runInLab } from "../support/lab-command.ts";

const page = readFileSync(join(projectFolder, "docs/bare-metal.md"), "utf8");
const [, section = ""] = /^## Start with empty machines$(.*?)^## /ms.exec(page) ?? [];

/** The words of each command in the manual. The test has its own folder, in which the source stands in for the package. */
const commands = [...section.matchAll(/^ +npx orrery (.*)$/gm)].map(([, line = ""]) =>
  line.split(" ").filter((word) => word !== "~/clusters"),
);

describe("init with empty machines", function () {
  this.timeout(600_000);
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-machines-"));
    const installed = join(folder, "node_modules/orrery");
    mkdirSync(installed, { recursive: true });
    writeFileSync(join(installed, "package.json"), '{ "type": "module", "exports": "./index.js" }');
    writeFileSync(
      join(installed, "index.js"),
      `export * from "${import.meta.resolve("../../../src/program/public.ts")}";`,
    );
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  async function succeed(words: string[]): Promise<string> {
    const { code, stdout, stderr } = await runInLab(folder, words);
    assert.equal(code, 0, stdout + stderr);
    return stdout + stderr;
  }

  it("gets from three empty machines to a healthy cluster with the manual's commands", async () => {
    const [image = [], init = [], up = [], status = []] = commands;
    assert.match(await succeed(image), /metal-amd64\.iso/);
    assert.ok(!existsSync(join(folder, "Pulumi.yaml")));

    const proposal = await succeed(init);
    assert.match(
      proposal,
      /^192\.168\.1\.103: Simulated PC, amd64, 31\.0 GiB of memory, Talos v\S+, Secure Boot off$/m,
    );
    assert.match(proposal, /^ {2}lunacp03 {2}192\.168\.1\.13 \(now 192\.168\.1\.103\) {2}on \/dev\/nvme0n1 /m);
    assert.doesNotMatch(await succeed(up), /warning|refused|decision/);
    assert.match(await succeed([...status, "--strict"]), /^luna: healthy, 3 of 3 nodes ready$/m);

    rmSync(join(folder, "Pulumi.luna.yaml"));
    rmSync(join(folder, "Pulumi.shared.yaml"));
    const again = await runInLab(folder, ["init", "--machines", "192.168.1.11"]);
    assert.equal(again.code, 1);
    assert.match(again.stderr, /the machine at 192\.168\.1\.11 already has a configuration; omit it, or import/);
  });

  it("names the signed image if the TPM encrypts the disks, and no image for a wrong answer", async () => {
    const wrong = await runInLab(folder, ["init", "--machines", "none", "--secure-boot", "true"]);
    assert.deepEqual([wrong.code, wrong.stdout], [2, ""]);
    assert.match(wrong.stderr, /--secure-boot must be yes or no, got "true"/);
    for (const machines of ["none", "192.168.1.101"]) {
      const output = await succeed(["init", "--machines", machines, "--disk-encryption", "tpm"]);
      assert.match(output, /\/metal-amd64-secureboot\.iso$/m);
    }
  });

  it("doesn't propose a disk with a file system that Talos doesn't know", async () => {
    const machine = emptyMachine("192.168.1.101", firstRelease.talos);
    machine.disks[0].contents = { format: "ntfs" };
    await (await openLab({ folder: join(folder, ".orrery/lab"), site: siteWith([machine]) })).close();
    const output = await succeed(["init", "--machines", "192.168.1.101"]);
    assert.match(output, /disk {2}\/dev\/nvme0n1 .*contains an unknown file system/);
    assert.match(output, /^ {2}lunacp01 .* on \/dev\/sda /m);
  });

  it("reports every machine that can't become a node, and writes nothing", async () => {
    const silent = { ...emptyMachine("192.168.1.101", firstRelease.talos), bootImage: undefined };
    const metal = [silent, emptyMachine("192.168.1.102", "v1.11.5")];
    await (await openLab({ folder: join(folder, ".orrery/lab"), site: siteWith(metal) })).close();
    const { code, stderr } = await runInLab(folder, [
      "init",
      "--machines",
      "192.168.1.101,192.168.1.102,192.168.1.103",
    ]);
    assert.equal(code, 1);
    assert.match(
      stderr,
      /^error: cannot read the machine at 192\.168\.1\.101: rpc .*; check that its console shows this address/m,
    );
    assert.match(stderr, /^the machine at 192\.168\.1\.102 runs Talos v1\.11\.5, which is too far from /m);
    assert.ok(!existsSync(join(folder, "Pulumi.shared.yaml")));
  });
});
