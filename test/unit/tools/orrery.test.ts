import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { listenOnLoopback } from "../../../src/lab/loopback.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { userShell } from "../../support/package.ts";

describe("npx orrery", () => {
  let root: string;
  let registry: Awaited<ReturnType<typeof listenOnLoopback>>;
  let requests: string[];

  function write(file: string, text: string): void {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text);
  }

  async function run(cwd: string, [file, ...args]: string[]): Promise<string> {
    // Without the settings of this machine, which can disable npm's audit.
    const npm = { registry: registry.url, cache: join(root, "cache"), update_notifier: "false" };
    const files = { userconfig: join(root, "no-user"), globalconfig: join(root, "no-global") };
    const settings = Object.entries({ ...npm, ...files }).map(([key, value]) => [`npm_config_${key}`, value]);
    const inherited = Object.entries(userShell).filter(([name]) => !/^npm_config_/i.test(name));
    const env = Object.fromEntries([...inherited, ...settings]);
    const { stdout, stderr } = await promisify(execFile)(file, args, { cwd: join(root, cwd), env }).catch((e) => e);
    return stdout + stderr;
  }

  beforeEach(async () => {
    root = realpathSync(mkdtempSync(join(tmpdir(), "orrery-bin-")));
    requests = [];
    registry = await listenOnLoopback(
      createServer((request, response) => {
        requests.push(`${request.method} ${request.url}`);
        response.writeHead(404).end("{}");
      }),
    );
    for (const file of [
      "package.json",
      ".npmrc",
      "tools/orrery.js",
      "tools/build.js",
      "src/setup/places.js",
      "src/setup/node-features.js",
    ]) {
      cpSync(join(projectFolder, file), join(root, "clone", file));
    }
    write("clone/src/cli/main.ts", "");
    for (const [folder, name] of Object.entries({ clone: "sources", "clone/dist": "dist" })) {
      const launch = `(_, args) => console.log("${name}", ...args, process.env.ORRERY_COMMAND)`;
      write(`${folder}/tools/launch.js`, `export const cliEntry = "", launch = ${launch};`);
    }
  });
  afterEach(() => {
    registry.close();
    rmSync(root, { recursive: true, force: true });
  });

  it("runs the sources in each folder of a clone without packages, builds nothing, and asks no registry", async () => {
    for (const folder of ["clone", "clone/src/cli"]) {
      assert.equal(await run(folder, ["npx", "orrery", "up", "--yes"]), "sources up --yes npx orrery\n");
    }
    assert.deepEqual(requests, []);
  });

  it("never uses the stack files of a clone that a site links to", async () => {
    write("site/package.json", "{}");
    mkdirSync(join(root, "site/node_modules/.bin"), { recursive: true });
    symlinkSync(join(root, "clone/tools/orrery.js"), join(root, "site/node_modules/.bin/orrery"));
    assert.equal(await run("site", ["npx", "orrery", "up"]), "dist up npx orrery\n");
    rmSync(join(root, "clone/dist"), { recursive: true });
    assert.match(
      await run("site", ["npx", "orrery", "up"]),
      /^error: .*clone is not built; run `npm run prepare`.*\n$/,
    );
  });
});
