import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { create } from "tar";
import { checkHelm } from "../../../src/cli/doctor/workstation.ts";
import { listenOnLoopback } from "../../../src/lab/loopback.ts";
import { pinnedHelm, planHelm } from "../../../src/setup/helm.ts";
import { findOnPath } from "../../../src/setup/programs.ts";
import { findHelm, type HelmLookup, skipHelmInstallation } from "../../../src/util/helm.ts";

describe("set-up of Helm", () => {
  const platform = `${process.platform}-${process.arch === "x64" ? "amd64" : process.arch}`;
  let home: string;
  let env: NodeJS.ProcessEnv;
  let mirror: Awaited<ReturnType<typeof listenOnLoopback>>;
  let state: "working" | "empty" | "damaged";
  let requests: number;
  let runs = 0;

  function addHelm(folder: string, version: string): string {
    mkdirSync(join(home, folder));
    writeFileSync(join(home, folder, "helm"), `#!/bin/sh\necho ${version}+g1234567\n`, { mode: 0o755 });
    return join(home, folder);
  }
  /** Another PATH avoids the result that this process remembers. */
  const findInNewRun = (): Promise<HelmLookup> => findHelm({ ...env, PATH: `${env.PATH}:${home}/${runs++}` }, () => {});

  beforeEach(async () => {
    home = mkdtempSync(join(tmpdir(), "orrery-helm-"));
    for (const tool of ["tar", "gzip"]) symlinkSync(findOnPath(tool, process.env), join(home, tool));
    addHelm(platform, pinnedHelm());
    await create({ cwd: home, file: join(home, "archive"), gzip: true }, [platform]);
    const archive = readFileSync(join(home, "archive"));
    const name = `helm-${pinnedHelm()}-${platform}.tar.gz`;
    [state, requests] = ["working", 0];
    mirror = await listenOnLoopback(
      createServer(({ url }, response) => {
        requests += 1;
        if (state === "empty" || !url.startsWith(`/${name}`)) response.statusCode = 404;
        if (url.endsWith(".sha256sum")) response.end(`${hash("sha256", archive)}  ${name}\n`);
        else response.end(state === "damaged" ? "damaged" : archive);
      }),
    );
    env = { HOME: home, PATH: home, ORRERY_HELM_MIRROR: mirror.url };
  });
  afterEach(() => {
    mirror.close();
    rmSync(home, { recursive: true });
  });

  it("downloads the pinned version once", async () => {
    const found = { program: join(home, ".orrery/tools/helm", pinnedHelm(), "helm") };
    assert.deepEqual(await Promise.all([findHelm(env, () => {}), findHelm(env)]), [found, found]);
    assert.deepEqual([await findInNewRun(), requests], [found, 2]);
  });

  it("uses Helm 3 from the PATH, but neither Helm 4 nor an old version", async () => {
    env.PATH = [addHelm("new", "v4.0.1"), addHelm("old", "v3.16.4"), addHelm("fitting", "v3.19.0")].join(":");
    assert.deepEqual([await findHelm(env), requests], [{ program: join(home, "fitting/helm") }, 0]);
    const { reason } = await findHelm({ ...env, ORRERY_HELM: join(home, "new/helm") });
    assert.match(reason, /^ORRERY_HELM must be none or the absolute path of Helm 3 /);
  });

  it("repeats a failed attempt only after a day", async () => {
    state = "empty";
    assert.deepEqual(await checkHelm(env), []);
    const failed = await findInNewRun();
    assert.match(failed.reason, /^Helm is not installed \(cannot download .* 404\); run `.*setup`, or put Helm 3/);
    assert.match(JSON.stringify(await checkHelm(env)), /Helm is not installed, so previews .* 404/);
    state = "working";
    assert.deepEqual([await findInNewRun(), requests], [failed, 1]);
    utimesSync(join(home, ".orrery/tools/helm", pinnedHelm(), "failure"), 1, 1);
    assert.ok((await findInNewRun()).program);
  });

  it("rejects a damaged archive, and lets the command setup try again at once", async () => {
    state = "damaged";
    assert.match((await findInNewRun()).reason, /has the checksum/);
    state = "working";
    await (await planHelm(env)).task.run(() => {}, new AbortController().signal);
    assert.ok((await findInNewRun()).program);
  });

  it("installs nothing for tests and for the command start", async () => {
    assert.match((await findHelm({ ...env, ORRERY_IN_TESTS: "1" })).reason, /a test must not install it/);
    skipHelmInstallation(env);
    assert.match((await findInNewRun()).reason, /^Helm is not installed; run/);
    assert.equal(requests, 0);
  });
});
