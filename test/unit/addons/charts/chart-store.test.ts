import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { type Chart, packChart, readArchive } from "../../../../src/addons/charts/archive.ts";
import { ChartStore } from "../../../../src/addons/charts/chart-store.ts";
import { file, replyTo, restoreNetwork } from "./server.ts";

const app: Chart = { repository: "https://charts.example.net/stable", name: "app", version: "v1.2.0" };
const content = packChart("app", "v1.2.0");
const path = "app-v1.2.0.tgz";
const index = "entries:\n  app:\n  - urls:\n    - files/app.tgz\n    version: v1.2.0\n";
const repository = {
  "https://charts.example.net/stable/index.yaml": file(index),
  "https://charts.example.net/stable/files/app.tgz": file(content),
};

describe("ChartStore", () => {
  let project: string;

  const provide = (chart = app) => new ChartStore(project, "vendor/charts").provide(chart);
  const place = (text: Buffer | string) => {
    mkdirSync(join(project, "vendor/charts"), { recursive: true });
    writeFileSync(join(project, "vendor/charts", path), text);
  };
  const checksums = () => readFileSync(join(project, "vendor/charts/SHA256SUMS"), "utf8");
  const checksumOf = (text: Buffer | string) => createHash("sha256").update(text).digest("hex");

  beforeEach(() => {
    project = mkdtempSync(join(tmpdir(), "orrery-charts-"));
  });
  afterEach(() => {
    restoreNetwork();
    rmSync(project, { recursive: true });
  });

  it("downloads a chart once and records its checksum", async () => {
    const requested = replyTo(repository);
    const target = join(project, "vendor/charts", path);
    assert.deepEqual(await Promise.all([provide(), provide()]), [target, target]);
    assert.equal(await provide(), target);
    assert.deepEqual(requested, Object.keys(repository));
    assert.deepEqual(readFileSync(target), content);
    assert.equal(checksums(), `${checksumOf(content)}  ${path}\n`);
  });

  it("makes a chart from the manifests of a release, whose definitions Helm never deletes", async () => {
    const chart = {
      repository: "https://github.com/example/api",
      name: "api",
      version: "1.2.0",
      manifests: { file: "install.yaml", folder: "crd" },
    };
    const text = "kind: CustomResourceDefinition\nmetadata:\n  annotations:\n    a: b\n";
    replyTo({ "https://github.com/example/api/releases/download/v1.2.0/install.yaml": file(text) });
    const archive = readFileSync(await provide(chart));
    assert.deepEqual(readArchive(archive), { name: "api", version: "1.2.0" });
    const content = gunzipSync(archive).toString("utf8");
    assert.ok(content.includes(text));
    assert.ok(
      content.includes(
        String.raw`{{ .Files.Get "install.yaml" | replace "\n  annotations:\n" "\n  annotations:\n    helm.sh/resource-policy: keep\n" }}`,
      ),
    );
    assert.equal(checksums(), `${checksumOf(archive)}  api-1.2.0.tgz\n`);
  });

  it("downloads from a registry that requires a token", async () => {
    const registry = "https://registry.example.net/v2/charts/app";
    const challenge = 'Bearer realm="https://auth.example.net/token",service="r",scope="pull"';
    const guarded = (body: string | Buffer) => (headers: Record<string, string>) =>
      headers.authorization === "Bearer secret"
        ? file(body)(headers)
        : new Response("", { status: 401, headers: { "www-authenticate": challenge } });
    const layers = [{ mediaType: "application/vnd.cncf.helm.chart.content.v1.tar+gzip", digest: "sha256:ab" }];
    replyTo({
      [`${registry}/manifests/1.2.0_1`]: guarded(JSON.stringify({ layers })),
      [`${registry}/blobs/sha256:ab`]: guarded(content),
      "https://auth.example.net/token?service=r&scope=pull": file('{"token":"secret"}'),
    });
    const chart = { repository: "oci://registry.example.net/charts", name: "app", version: "1.2.0+1" };
    assert.equal(await provide(chart), join(project, "vendor/charts/app-1.2.0+1.tgz"));
  });

  for (const [suffix, reference] of [
    [":1.2.0_1", "1.2.0_1"],
    ["", "v1.2.0"],
    [":1.2.0@sha256:cd", "sha256:cd"],
  ]) {
    it(`follows an index to a registry, for app${suffix}`, async () => {
      const registry = "https://registry.example.net:5000/v2/charts/app";
      const layers = [{ mediaType: "application/vnd.cncf.helm.chart.content.v1.tar+gzip", digest: "sha256:ab" }];
      const url = `oci://registry.example.net:5000/charts/app${suffix}`;
      replyTo({
        "https://charts.example.net/stable/index.yaml": file(index.replace("files/app.tgz", url)),
        [`${registry}/manifests/${reference}`]: file(JSON.stringify({ layers })),
        [`${registry}/blobs/sha256:ab`]: file(content),
      });
      assert.deepEqual(readFileSync(await provide()), content);
    });
  }

  it("packs the same bytes on every machine, and accepts what Orrery 1.1 has recorded on macOS", async () => {
    const chart = { ...app, version: "1.2.0", manifests: { file: "install.yaml", folder: "crd" } };
    const url = `${app.repository}/releases/download/v1.2.0/install.yaml`;
    replyTo({ [url]: file("# comment\n".repeat(20_000)) });
    const target = await provide(chart);
    // Recorded by Orrery 1.1 on Linux.
    assert.equal(checksums(), "76f17687db5cf1bdb1225637cdeef28c7b46be2894481767d606308e8e033c49  app-1.2.0.tgz\n");

    const ofMacOs = checksumOf(readFileSync(target).fill(19, 9, 10));
    writeFileSync(join(project, "vendor/charts/SHA256SUMS"), `${ofMacOs}  app-1.2.0.tgz\n`);
    rmSync(target);
    assert.equal(checksumOf(readFileSync(await provide(chart))), ofMacOs);

    rmSync(target);
    replyTo({ [url]: file("# changed\n") });
    await assert.rejects(provide(chart), /has changed the content/);
  });

  it("accepts an archive that a user has copied, and keeps checksums of other charts", async () => {
    place(content);
    const other = `${checksumOf("other")}  other-1.0.0.tgz\n`;
    writeFileSync(join(project, "vendor/charts/SHA256SUMS"), other);
    const requested = replyTo({});
    await provide();
    assert.deepEqual(requested, []);
    assert.equal(checksums(), `${checksumOf(content)}  ${path}\n${other}`);
  });

  it("rejects a changed archive", async () => {
    replyTo(repository);
    await provide();
    place(packChart("app", "v1.2.1"));
    await assert.rejects(provide(), {
      message: `vendor/charts/${path} does not match its checksum in vendor/charts/SHA256SUMS; restore the file from Git, or delete it to download it again`,
    });
  });

  it("rejects changed content for the same version", async () => {
    replyTo(repository);
    await provide();
    rmSync(join(project, "vendor/charts", path));
    const replaced = packChart("app", "v1.2.1");
    replyTo({ ...repository, "https://charts.example.net/stable/files/app.tgz": file(replaced) });
    await assert.rejects(provide(), {
      message: `https://charts.example.net/stable has changed the content of chart app v1.2.0: it does not match the checksum in vendor/charts/SHA256SUMS; to accept the new content, delete the line of ${path} there`,
    });
    assert.equal(existsSync(join(project, "vendor/charts", path)), false);
  });

  const remedy = `; retry when https://charts.example.net/stable is available, or copy the archive to vendor/charts/${path}`;
  const unavailable: [string, Parameters<typeof replyTo>[0], string][] = [
    ["a repository that does not exist", {}, "https://charts.example.net/stable/index.yaml: HTTP status 404"],
    [
      "a repository that is down",
      {
        "https://charts.example.net/stable/index.yaml": () => {
          throw new TypeError("fetch failed", { cause: new Error("connect ECONNREFUSED 192.0.2.1:443") });
        },
      },
      "https://charts.example.net/stable/index.yaml: connect ECONNREFUSED 192.0.2.1:443",
    ],
    [
      "a version that was removed",
      { "https://charts.example.net/stable/index.yaml": file(index.replace("v1.2.0", "v1.3.0")) },
      "https://charts.example.net/stable has no chart app v1.2.0",
    ],
  ];
  for (const [what, replies, reason] of unavailable) {
    it(`reports ${what}`, async () => {
      replyTo(replies);
      await assert.rejects(provide(), { message: `cannot download chart app v1.2.0: ${reason}${remedy}` });
    });
  }

  it("rejects a file that is not the requested chart", async () => {
    replyTo({ ...repository, "https://charts.example.net/stable/files/app.tgz": file("<html>log in</html>") });
    await assert.rejects(provide(), {
      message: "expected chart app v1.2.0 from https://charts.example.net/stable, got a file without a chart",
    });
    place(packChart("web", "1.0.0"));
    await assert.rejects(provide(), {
      message: `expected chart app v1.2.0 from vendor/charts/${path}, got chart web`,
    });
  });
});
