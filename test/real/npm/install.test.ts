/**
 * `npm run test:real -- npm` follows the README with the npm and the Node.js on the PATH. npm selects the newest SDK of
 * Pulumi, and `init` replaces it with the tested one.
 * The tarball's URL is on loopback, and the Git URL names a local folder.
 * `ORRERY_TEST_TARBALL` names a package that is already packed.
 * @slow
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { listenOnLoopback } from "../../../src/lab/loopback.ts";
import { inTests } from "../../../src/setup/in-tests.ts";
import { pinnedPulumi, projectFolder, toolsFolder } from "../../../src/setup/places.js";
import { copyToRepository, installArguments, npmLine, userShell } from "../../support/package.ts";

describe("a new site passes init, npm ci and start", () => {
  let root: string;
  let specs: Record<string, string>;
  let server: Awaited<ReturnType<typeof listenOnLoopback>> | undefined;

  async function run(cwd: string, [file = "", ...args]: string[], more: NodeJS.ProcessEnv = {}): Promise<string> {
    const own = { ORRERY_TOOLS: join(root, "tools") };
    return (await promisify(execFile)(file, args, { cwd, env: { ...userShell, ...own, ...more } })).stdout;
  }

  async function pack(): Promise<string> {
    const name = await run(projectFolder, ["npm", "pack", "--silent", "--pack-destination", root]);
    rmSync(join(projectFolder, "dist"), { recursive: true });
    return join(root, name.trim());
  }

  before(async () => {
    root = mkdtempSync(join(tmpdir(), "orrery-install-"));
    mkdirSync(join(root, "tools"));
    symlinkSync(join(toolsFolder(process.env), "talosctl"), join(root, "tools/talosctl"));
    const tarball = resolve(process.env.ORRERY_TEST_TARBALL || (await pack()));
    server = await listenOnLoopback(createServer((_, response) => response.end(readFileSync(tarball))));
    specs = { URL: `${server.url}/orrery.tgz`, Git: copyToRepository(join(root, "repository")), file: tarball };
  });
  after(() => {
    server?.close();
    rmSync(root, { recursive: true, force: true });
  });

  for (const source of ["URL", "Git", "file"]) {
    it(`with the source ${source}`, async () => {
      const site = join(root, source);
      const orrery = ["npx", "--no-install", "orrery"];
      mkdirSync(site);
      await run(site, npmLine(root, installArguments(specs[source] ?? "")));
      // `init` needs no tool other than Node.js.
      // This mirror lists no versions, so the site keeps those of the package.
      await run(site, [...orrery, "init", "--yes"], { [inTests]: "", ORRERY_IMAGE_MIRROR: server.url });
      const { dependencies } = JSON.parse(readFileSync(join(site, "package.json"), "utf8"));
      assert.equal(dependencies["@pulumi/pulumi"], pinnedPulumi());
      const copies: { version: string }[] = JSON.parse(await run(site, ["npm", "query", "#@pulumi/pulumi"]));
      assert.deepEqual(
        copies.map(({ version }) => version),
        [pinnedPulumi()],
      );

      await run(site, npmLine(root, ["ci"]));
      const { stacks } = JSON.parse(await run(site, [...orrery, "start", "--json"]));
      assert.deepEqual(
        stacks.map(({ stack, result }) => `${stack} ${result}`),
        ["shared changed", "luna changed"],
      );
    });
  }
});
