import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type DeployedImages, ImageRecords } from "../../../../components/talos-image/image-checksums.ts";
import { pinnedImages } from "../../../../src/util/checksums.ts";
import { file, replyTo, restoreNetwork } from "../../addons/charts/server.ts";

const iso = "talos-v1.12.0-00ff-nocloud-amd64.iso";
const url = "https://factory.talos.dev/image/00ff/v1.12.0/nocloud-amd64.iso";
const installer = "factory.talos.dev/nocloud-installer/00ff:v1.12.0";
const manifest = "https://factory.talos.dev/v2/nocloud-installer/00ff/manifests/v1.12.0";
const files = ["talos-files", "talos-local-pve02"];
const urns = files.map((name) => `urn:pulumi:shared::orrery::T$proxmoxve:download/file:File::${name}`);

describe("ImageRecords", () => {
  let project: string;

  const records = (deployed: Partial<DeployedImages> = {}) =>
    new ImageRecords(project, { urns: [], installers: [], ...deployed });
  const hash = (text: string) => createHash("sha256").update(text).digest("hex");
  const path = () => join(project, "vendor/images/SHA256SUMS");

  beforeEach(() => {
    project = mkdtempSync(join(tmpdir(), "orrery-images-"));
  });
  afterEach(() => {
    restoreNetwork();
    rmSync(project, { recursive: true });
  });

  it("downloads an image once to record its checksum", async () => {
    const requested = replyTo({ [url]: file("talos") });
    assert.equal(await records().checksumOf(iso, url, files), hash("talos"));
    assert.equal(await records({ urns }).checksumOf(iso, url, files), hash("talos"));
    assert.deepEqual(requested, [url]);
    assert.equal(readFileSync(path(), "utf8"), `${hash("talos")}  ${iso}\n`);
  });

  it("only downloads an image without a checksum if a file is missing", async () => {
    const requested = replyTo({ [url]: file("talos") });
    assert.equal(await records({ urns }).checksumOf(iso, url, files), undefined);
    assert.deepEqual([requested, existsSync(path())], [[], false]);
    assert.equal(await records({ urns: urns.slice(1) }).checksumOf(iso, url, files), hash("talos"));
  });

  it("downloads nothing while the stack is destroyed", async () => {
    const requested = replyTo({ [url]: file("talos"), [manifest]: file("{}") });
    assert.equal(await records({ destroying: true }).checksumOf(iso, url, files), undefined);
    assert.equal(await records({ destroying: true }).pin(installer, "factory"), installer);
    assert.deepEqual(requested, []);
  });

  it("reads the digest of an installer without TLS if the Image Factory has none", async () => {
    replyTo({ [manifest.replace("https:", "http:")]: file("{}") });
    assert.equal(await records().pin(installer, "factory", true), `${installer}@sha256:${hash("{}")}`);
  });

  it("reports an unavailable image", async () => {
    replyTo({});
    await assert.rejects(records().checksumOf(iso, url, files), {
      message: `cannot record the hash of ${iso}: ${url}: HTTP status 404; fix the cause, then run \`up\` again`,
    });
    assert.equal(existsSync(path()), false);
  });

  it("reports why the Image Factory rejects a release", async () => {
    const reason = 'official extension "siderolabs/qemu" is not available for Talos version v1.12.0';
    replyTo({ [url]: () => new Response(`${reason}\n`, { status: 400 }) });
    await assert.rejects(records().checksumOf(iso, url, files), {
      message: `cannot record the hash of ${iso}: ${url}: HTTP status 400: ${reason}; fix the cause, then run \`up\` again`,
    });
  });

  it("adds the digest of the first download to an installer", async () => {
    const pinned = `${installer}@sha256:${hash("{}")}`;
    const requested = replyTo({ [manifest]: file("{}") });
    assert.equal(await records().pin(installer, "factory"), pinned);
    assert.equal(await records().pin(installer, "factory"), pinned);
    rmSync(path());
    assert.equal(await records({ installers: [pinned] }).pin(installer, "factory"), pinned);
    assert.deepEqual(requested, [manifest]);
  });

  it("adds the digest that crane returns to an installer in the user's registry", async () => {
    const own = "registry.example.net/talos/installer:v1.12.0-00ff";
    const tools = join(project, "bin");
    const path = process.env.PATH;
    const answer = (script: string) => writeFileSync(join(tools, "crane"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    mkdirSync(tools);
    process.env.PATH = `${tools}:${path}`;
    try {
      answer("echo Error: GET https://registry.example.net/v2/: UNAUTHORIZED >&2; exit 1");
      await assert.rejects(records().pin(own, "imager"), {
        message: `cannot record the hash of docker://${own}: crane digest ${own}: Error: GET https://registry.example.net/v2/: UNAUTHORIZED; fix the cause, then run \`up\` again`,
      });
      answer(`[ "$*" = "digest ${own}" ] && echo sha256:${hash("{}")}`);
      assert.equal(await records().pin(own, "imager"), `${own}@sha256:${hash("{}")}`);
    } finally {
      process.env.PATH = path;
    }
  });

  it("lists new installers for downstream clusters, but not those that were recorded for own nodes alone", async () => {
    replyTo({ [manifest]: file("{}") });
    mkdirSync(join(project, "vendor/images"), { recursive: true });
    writeFileSync(path(), `${hash("old")}  ${installer}-old\n`);
    assert.equal(await records().pin(`${installer}-old`, "factory"), `${installer}-old@sha256:${hash("old")}`);
    assert.deepEqual(pinnedImages(join(project, "vendor/images")), []);
    const pinned = await records().pin(installer, "factory");
    assert.deepEqual(pinnedImages(join(project, "vendor/images")), [pinned]);
  });

  it("adds the digest to the imager of new builds", async () => {
    const imager = "ghcr.io/siderolabs/imager:v1.12.0";
    const requested = replyTo({ "https://ghcr.io/v2/siderolabs/imager/manifests/v1.12.0": file("{}") });
    const builds = { "a-build": `docker run --rm ${imager} iso` };
    assert.equal(await records({ builds }).imager("v1.12.0", "a-build"), imager);
    assert.equal(await records({ builds }).imager("v1.12.0", "b-build"), `${imager}@sha256:${hash("{}")}`);
    assert.equal(requested.length, 1);
  });

  it("keeps the reference of an installer that was published without a digest", async () => {
    const requested = replyTo({ [manifest]: file("{}") });
    mkdirSync(join(project, "vendor/images"), { recursive: true });
    writeFileSync(path(), `${hash("{}")}  ${installer}\n`);
    assert.equal(await records({ installers: [installer] }).pin(installer, "factory"), installer);
    assert.deepEqual(requested, []);
  });
});
