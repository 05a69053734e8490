import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listenOnLoopback } from "../../../src/lab/loopback.ts";
import { oldestPulumi, pinnedPulumi } from "../../../src/setup/places.js";
import { planPulumi } from "../../../src/setup/pulumi.ts";
import { downloadAsset } from "../../../src/setup/release.ts";
import { download } from "../../../src/util/download.ts";

type Fault = (response: ServerResponse) => unknown;
const badGateway: Fault = (response) => response.writeHead(502).end();
const broken: Fault = (response) => response.write("bin", () => response.destroy());
const silence: Fault = () => {};

describe("a download", () => {
  const never = new AbortController().signal;
  const asset = { repository: "a/b", tag: "v1", name: "tool", checksums: "sums" };
  let faults: Fault[];
  let home: string;
  let site: Awaited<ReturnType<typeof listenOnLoopback>>;
  const install = (url = site.url) => downloadAsset(asset, join(home, "tool"), { ORRERY_GITHUB: url }, never);

  beforeEach(async () => {
    home = mkdtempSync(join(tmpdir(), "orrery-retries-"));
    const server = createServer(({ url }, response) => {
      if (url?.endsWith("/sums")) response.end(`${hash("sha256", "binary")}  tool\n`);
      else if (faults.length > 0) faults.shift()?.(response);
      else response.end("binary");
    });
    site = await listenOnLoopback(server);
  });
  afterEach(() => {
    site.close();
    rmSync(home, { recursive: true });
  });

  for (const [name, fault] of Object.entries({ "status 502": badGateway, "a broken transfer": broken, silence })) {
    it(`of a tool is repeated after ${name}`, async () => {
      faults = [fault];
      assert.deepEqual(await install(), {});
      assert.equal(readFileSync(join(home, "tool"), "utf8"), "binary");
    });
  }

  it("of a chart is repeated too", async () => {
    faults = [badGateway, broken];
    assert.equal(String(await download(`${site.url}/chart`)), "binary");
  });

  it("is not repeated if the file does not exist", async () => {
    faults = [(response) => response.writeHead(404).end()];
    const failure = `cannot download ${site.url}/a/b/releases/download/v1/tool: HTTP status 404`;
    assert.deepEqual(await install(), { failure });
  });

  it("does not print the password of a mirror", async () => {
    const { failure } = await install(site.url.replace("//", "//kim:hidden@"));
    assert.equal(failure?.includes("hidden"), false);
  });

  it("names its own failure before the missing Go", async () => {
    faults = [badGateway, badGateway, badGateway];
    const version = pinnedPulumi();
    const { task } = await planPulumi({ HOME: home, PATH: home, ORRERY_GITHUB: site.url });
    await assert.rejects(async () => task?.run(() => {}, never), {
      message:
        `cannot download ${site.url}/pulumi/pulumi/releases/download/v${version}/pulumi-${version}-checksums.txt: ` +
        "HTTP status 502; run the command again, or set HTTPS_PROXY or the mirror ORRERY_GITHUB\n" +
        "the tool cannot be built from its source either: Go is not on the PATH: install Go 1.27 or newer, " +
        `or put pulumi >= ${oldestPulumi()} on the PATH`,
    });
  });
});
