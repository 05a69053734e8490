import assert from "node:assert/strict";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runtime } from "@pulumi/pulumi";
import { program, SiteMocks } from "../../../src/program/public.ts";
import { fleet, forUpgrades } from "../../support/fleet.ts";

describe("a pull of the shipped stack files", () => {
  const root = mkdtempSync(join(tmpdir(), "orrery-pull-"));
  after(() => rmSync(root, { recursive: true }));

  /** Returns the objects whose change replaces machines. */
  async function machineObjects(name: string, edit: (text: string) => string) {
    const folder = join(root, name);
    mkdirSync(folder);
    cpSync(fleet, folder, { recursive: true });
    for (const file of ["Pulumi.shared.yaml", "Pulumi.sol.yaml"])
      writeFileSync(join(folder, file), edit(readFileSync(join(fleet, file), "utf8")));
    const mocks = new SiteMocks();
    await runtime.setMocks(mocks, "orrery", "sol");
    await program({ folder });
    const kinds = /^(TalosControlPlane|TalosConfigTemplate|MachineDeployment|ProxmoxMachineTemplate)$/;
    const found = mocks.resources.filter(({ inputs }) => kinds.test(inputs.kind) || inputs.template === true);
    return Object.fromEntries(found.map(({ name, inputs }) => [name, inputs]));
  }

  it("replaces no downstream machine of a clone that has deployed those of Orrery 1.7", async () => {
    const before = await machineObjects("before", (text) =>
      forUpgrades(text).replace(/^ +bootTimeoutSeconds:.*\n/gm, ""),
    );
    assert.ok(Object.keys(before).length > 8, String(Object.keys(before)));
    assert.deepEqual(await machineObjects("after", (text) => text), before);
  });
});
