import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mock } from "node:test";
import { stringify } from "yaml";
import up from "../../../../src/cli/commands/up.ts";
import { installTools } from "../../../../src/cli/context/install-tools.ts";
import shutdown from "../../../../src/features/hosts/cli/commands/shutdown.ts";
import { pinnedPulumi } from "../../../../src/setup/places.js";
import { sharedValue } from "../../../support/site.ts";

describe("the check of the login before talosctl is installed, with a backend that does not answer", () => {
  const { env } = process;
  let folder: string;
  let whoami: ChildProcess | undefined;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-login-"));
    writeFileSync(join(folder, "Pulumi.shared.yaml"), stringify({ config: { "orrery:shared": sharedValue() } }));
    const script = `#!/bin/sh\n[ "$1" = version ] && echo v${pinnedPulumi()} && exit\nexec /bin/sleep 600\n`;
    writeFileSync(join(folder, "pulumi"), script, { mode: 0o700 });
    process.env = { ...env, PATH: folder, ORRERY_TOOLS: join(folder, "tools"), PULUMI_BACKEND_URL: "s3://state" };
    mock.timers.enable({ apis: ["setTimeout"] });
  });

  afterEach(() => {
    whoami?.kill();
    mock.timers.reset();
    process.env = env;
    rmSync(folder, { recursive: true });
  });

  /** Starts the set-up, and returns when it has started `pulumi whoami`. */
  async function start(tools: typeof up.tools): Promise<{ setUp: Promise<void> }> {
    const { promise: started, resolve } = Promise.withResolvers<ChildProcess>();
    const watch = (message: unknown) => {
      const child = (message as { process: ChildProcess }).process;
      child.once("spawn", () => child.spawnargs.includes("whoami") && resolve(child));
    };
    subscribe("child_process", watch);
    const setUp = installTools({ folder }, tools);
    whoami = await started;
    unsubscribe("child_process", watch);
    return { setUp };
  }

  it("ends after ten seconds for `shutdown`, which continues without the tool", async () => {
    const { setUp } = await start(shutdown.tools);
    mock.timers.tick(9999);
    assert.equal(whoami?.killed, false);
    mock.timers.tick(1);
    assert.equal(whoami?.killed, true);
    await setUp;
  });

  it("has no limit for `up`", async () => {
    const { setUp } = await start(up.tools);
    mock.timers.tick(3_600_000);
    assert.equal(whoami?.killed, false);
    whoami?.kill();
    await setUp;
  });
});
