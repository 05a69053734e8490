import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectFolder } from "../../../../../src/setup/places.js";
import { writeAtomically } from "../../../../../src/util/write-atomically.ts";
import { userShell } from "../../../../support/package.ts";
import { freePort } from "../../../../support/ports.ts";
import { linkOrrery } from "../../../support/follow-page.ts";
import { checkOutput } from "../../../support/unexpected-output.ts";

describe("the backend of a team, with the Pulumi CLI", () => {
  let home: string;
  let variables: object;
  const cloud = createServer(({ url }, response) => {
    const answer = { "/api/user": { githubLogin: "kim" }, "/api/capabilities": {}, "/api/user/stacks": { stacks: [] } }[
      url.split("?")[0]
    ];
    response.writeHead(answer ? 200 : 404).end(JSON.stringify(answer ?? { code: 404, message: url }));
  });

  async function run(program, args) {
    // With ORRERY_LAB, set-up needs no tools for real nodes.
    const env = {
      ...userShell,
      PULUMI_HOME: join(home, "pulumi"),
      PULUMI_CONFIG_PASSPHRASE: "x",
      ORRERY_LAB: "",
      ...variables,
    };
    const output = await new Promise((resolve) =>
      execFile(program, args, { cwd: home, env }, (error, stdout, stderr) =>
        resolve(`${error?.code ?? 0} ${stdout}${stderr}`),
      ),
    );
    checkOutput(output);
    return output;
  }
  const orrery = (line, ...words) =>
    run(process.execPath, [join(projectFolder, "src/cli/main.ts"), "--folder", "site", ...line.split(" "), ...words]);

  before(() => once(cloud.listen(0, "127.0.0.1"), "listening"));
  beforeEach(async () => {
    [home, variables] = [mkdtempSync(join(tmpdir(), "orrery-team-")), {}];
    for (const name of ["team", "other"]) mkdirSync(join(home, name));
    assert.match(await run("pulumi", ["login", `file://${home}/other`]), /^0 /);
  });
  afterEach(() => rmSync(home, { recursive: true }));
  after(() => cloud.close());

  it("stays after a login for another project, if init has written it", async () => {
    assert.match(await orrery("init --backend", `file://${home}/team`), /^0 .*\/team, which Pulumi.yaml names/s);
    const { backend, state } = JSON.parse((await orrery("status --json")).replace(/^0 (.*\n}).*/s, "$1"));
    assert.deepEqual([backend, state], [{ url: `file://${home}/team`, selectedBy: "Pulumi.yaml" }, `${home}/team`]);
  });

  it("is named with its origin if it lacks a stack, and doctor warns of it", async () => {
    assert.match(await orrery("init --backend login"), /Set its URL as backend.url in Pulumi.yaml/);
    for (const line of ["status", "backup luna", "report --to report", "exec --stack luna kubectl version"]) {
      assert.match(
        await orrery(line),
        /not deployed.*searched the backend file:.*\/other, from your last `pulumi login`/s,
        line,
      );
    }
    writeAtomically(join(home, "site/.orrery/luna/kubeconfig"), "{}");
    const code = `const { checkStates } = await import(${JSON.stringify(join(projectFolder, "src/cli/doctor/states.ts"))});
      console.log(JSON.stringify(await checkStates({ folder: "site", lab: false }, [])));`;
    assert.match(
      await run(process.execPath, ["--input-type=module", "--eval", code]),
      /"warned".*has a kubeconfig of cluster luna.*Pulumi.yaml names no backend/,
    );
  });

  it("is named by drift", async () => {
    await orrery("init --backend login");
    linkOrrery(join(home, "site"));
    variables = {
      PROXMOX_VE_ENDPOINT: `https://127.0.0.1:${await freePort()}`,
      PROXMOX_VE_API_TOKEN: "a@pve!b=c",
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
    };
    assert.match(await orrery("drift"), /^State:\n {2}searched the backend file:.*\/other, from your last/m);
  });

  it("has an organization in Pulumi Cloud, which the hint for acme/luna selects", async () => {
    variables = { PULUMI_ACCESS_TOKEN: "test" };
    const steps = await orrery("init --backend", `http://127.0.0.1:${cloud.address().port}`);
    assert.match(steps, /pulumi org set-default <organization>.* up --folder/s);
    assert.match(
      await orrery("status luna"),
      /^0 .*luna: not deployed\n\nsearched organization kim of the backend http:/s,
    );
    assert.match(await orrery("import acme/luna"), /^2 error: "acme\/luna" includes an organization/);
    const hint = await orrery("status acme/luna");
    assert.match(hint, /^2 error: "acme\/luna" includes an organization, .*; write luna, and select/);
    assert.match(await orrery(`exec ${/pulumi org [^`]*/.exec(hint)}`), /^0 /);
    assert.match(await orrery("status luna"), /searched organization acme of/);
  });

  it("is created by a step of init if it is a new folder, which Git and CI do not get", async () => {
    const output = await orrery("init --ci github --backend file://./state");
    assert.match(output, /^ {2}mkdir -p .*site\/state.*They cannot reach the state/ms);
    await run("git", ["init", "site"]);
    assert.match(await run("git", ["-C", "site", "check-ignore", "state/.pulumi/stacks/site/luna.json"]), /^0 /);
  });

  it("must be a URL without a password", async () => {
    assert.match(
      await orrery("init --backend bucket"),
      /^2 error: --backend must be local, login, or a URL .*"bucket"/,
    );
    assert.match(
      await orrery("init --backend postgres://me:hunter2@db/state"),
      /^2 (?!.*hunter2).*must not contain a password/s,
    );
    assert.equal(existsSync(join(home, "site")), false);
  });
});
