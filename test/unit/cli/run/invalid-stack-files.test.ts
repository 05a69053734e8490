import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import type { RunOptions } from "../../../../src/cli/progress/run-options.ts";
import { runImages } from "../../../../src/cli/run/images/images.ts";
import { runUpgrade } from "../../../../src/cli/run/upgrade/upgrade.ts";
import { ConfigError } from "../../../../src/config/problems.ts";
import { sharedValue } from "../../../support/site.ts";

describe("commands that change copies of the stack files", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-commands-"));
  const engine = { lab: true, json: false, parallel: 1, folder };
  const options = {} as RunOptions;
  const write = (stack: string, config: object) =>
    writeFileSync(join(folder, `Pulumi.${stack}.yaml`), stringify({ config }));
  beforeEach(() => write("shared", { "orrery:shared": sharedValue() }));
  after(() => rmSync(folder, { recursive: true }));

  it("report a release that does not exist", async () => {
    write("luna", { "orrery:cluster": { id: 102, release: "stabel" } });
    await assert.rejects(
      runUpgrade({ verb: "upgrade", stack: "luna", ...engine }, options, () => {}),
      /Pulumi\.luna\.yaml: orrery:cluster\.release: release does not exist/,
    );
  });

  it("report an invalid file before they change its copy", async () => {
    write("shared", {});
    await assert.rejects(runImages({ verb: "images", prune: true, ...engine }, options), ConfigError);
  });
});
