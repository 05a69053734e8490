import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nextSteps } from "../../../../src/cli/init/next-steps.ts";

describe("the hints after `init`", () => {
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-hints-"));
    writeFileSync(join(folder, "Pulumi.yaml"), "name: site\nruntime: nodejs\n");
  });
  after(() => rmSync(folder, { recursive: true }));
  const hints = (isConnected: boolean) =>
    nextSteps(folder, { files: {}, isConnected, steps: ["export TOKEN"] }, {}).join("\n");

  it("ask to install Orrery only in a site that lacks it", () => {
    assert.match(hints(false), /^\nFirst install Orrery in /);
    mkdirSync(join(folder, "node_modules/orrery"), { recursive: true });
    assert.doesNotMatch(hints(false), /install/);
  });

  it("begin with the lab if no host was contacted, and name what real hosts still need", () => {
    assert.match(hints(false), / start\n.*No host was contacted.*#certificates.*export TOKEN.* doctor\n.* up$/s);
  });

  it("begin with cd if the user's shell is in the clone", () => {
    const from = (INIT_CWD: string) => nextSteps(folder, undefined, { INIT_CWD }).join("\n");
    assert.match(from("/clone"), /in the site:\n {2}cd .*orrery-hints-.* up\n/s);
    assert.doesNotMatch(from(folder), /cd /);
  });

  it("begin with the hosts that it has read", () => {
    assert.match(hints(true), /export TOKEN.* doctor\n.* up\n.* start$/s);
    assert.doesNotMatch(hints(true), /No host|#certificates/);
  });
});
