import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { pinnedPulumi, projectFolder } from "../../../src/setup/places.js";
import { prefetchPulumi } from "../../../src/setup/pulumi.ts";

describe("the Go modules of the Pulumi CLI", () => {
  const never = new AbortController().signal;
  let home: string;
  let env: NodeJS.ProcessEnv;
  let github: Server;
  let status: number;

  const program = (name: string, script: string) =>
    writeFileSync(join(home, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const go = (then = "") =>
    program("go", `[ "$1" = version ] && echo go1.27.1 && exit\necho "$*" >"$HOME/called"\n${then}`);

  beforeEach(async () => {
    home = mkdtempSync(join(tmpdir(), "orrery-prefetch-"));
    status = 403;
    github = createServer((_, response) => response.writeHead(status).end());
    await once(github.listen(0, "127.0.0.1"), "listening");
    env = { HOME: home, PATH: home, ORRERY_GITHUB: `http://127.0.0.1:${(github.address() as AddressInfo).port}` };
  });
  afterEach(() => {
    github.close();
    rmSync(home, { recursive: true });
  });

  it("are downloaded while npm installs, and no longer", async () => {
    for (const name of ["src/setup", "package.json"])
      cpSync(join(projectFolder, name), join(home, name), { recursive: true });
    go('while [ -d "$HOME" ]; do /bin/sleep 0.05; done');
    program("npm", 'while [ -d "$HOME" ] && [ ! -s "$HOME/called" ]; do /bin/sleep 0.05; done');
    const script =
      'import("./src/setup/index.ts").then((it) => it.setUpPackages(process.env, new AbortController().signal))';
    const options = { cwd: home, env: { ...env, npm_lifecycle_event: "start" } };
    await promisify(execFile)(process.execPath, ["--eval", script], options);
    assert.equal(readFileSync(join(home, "called"), "utf8"), "list -deps github.com/pulumi/pulumi/pkg/v3/cmd/pulumi\n");
  });

  it("are not downloaded if the release is available", async () => {
    go();
    status = 200;
    await prefetchPulumi(env, never);
    assert.equal(existsSync(join(home, "called")), false);
  });

  it("are not downloaded if the CLI is installed", async () => {
    go();
    program("pulumi", `echo v${pinnedPulumi()}`);
    await prefetchPulumi(env, never);
    assert.equal(existsSync(join(home, "called")), false);
  });
});
