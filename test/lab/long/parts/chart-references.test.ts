import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { packChart, readArchive } from "../../../../src/addons/charts/archive.ts";
import { withArchive } from "../../../../src/operations/charts/helm.ts";
import { findHelm } from "../../../../src/util/helm.ts";

describe("the chart of a user's Helm release, with the real Helm", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-test-"));
  const entries = ["2.0.0", "1.0.0"].map((version) => ({ name: "shop", version, urls: [`${version}.tgz`] }));
  const server = createServer(({ url = "" }, response) => {
    const [, version] = /^\/(.*)\.tgz$/.exec(url) ?? [];
    if (version) response.end(packChart("shop", version));
    else response.end(JSON.stringify({ apiVersion: "v1", entries: { shop: entries } }));
  });
  const address = () => `http://127.0.0.1:${server.address().port}`;
  const versionOf = async (reference) =>
    withArchive(
      (await findHelm()).program,
      reference,
      folder,
      async (path) => readArchive(readFileSync(path))?.version,
    );

  before(async () => {
    mkdirSync(join(folder, "shop"));
    writeFileSync(join(folder, "shop/Chart.yaml"), "apiVersion: v2\nname: shop\nversion: 3.0.0\n");
    writeFileSync(join(folder, "shop.tgz"), packChart("shop", "4.0.0"));
    await once(server.listen(0, "127.0.0.1"), "listening");
  });
  after(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });

  it("comes from a folder or an archive in the project", async () => {
    assert.deepEqual(
      [await versionOf({ chart: "shop" }), await versionOf({ chart: "./shop.tgz" })],
      ["3.0.0", "4.0.0"],
    );
  });

  it("comes from its repository, even if a folder has its name, or from its URL", async () => {
    assert.equal(await versionOf({ chart: "shop", version: "1.0.0", repositoryOpts: { repo: address() } }), "1.0.0");
    assert.equal(await versionOf({ chart: `${address()}/2.0.0.tgz`, version: "2.0.0" }), "2.0.0");
  });

  it("is not fetched with a password, which would be an argument", async () => {
    const repo = address().replace("//", "//me:hunter2@");
    await assert.rejects(versionOf({ chart: "shop", repositoryOpts: { repo } }), /has a password$/);
    await assert.rejects(versionOf({ chart: `${repo}/2.0.0.tgz` }), /has a password$/);
  });

  it("fails without repeating the URL", async () => {
    const missing = versionOf({ chart: "blog", repositoryOpts: { repo: address() } });
    await assert.rejects(missing, { message: "`helm pull` fails for its chart" });
  });
});
