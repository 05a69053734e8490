import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { packChart } from "../../../../src/addons/charts/archive.ts";
import { imagesIn, manifestUrl } from "../../../../tools/charts/images.ts";
import { checkPublished } from "../../../../tools/charts/published.ts";

const digest = `sha256:${"a".repeat(64)}`;

describe("images of the catalogue", () => {
  it("are found in containers, flags and configuration files", () => {
    const objects = [
      { image: "busybox:1.37", args: ["--reloader=quay.io/op/reloader:v1", "--url=https://ghcr.io/a:b"] },
      { data: { file: `proxy: docker.io/envoy/envoy:v2@${digest}\nother: ghcr.io/a/b:v{{ .Tag }}` } },
      { image: "auto" },
      { image: "registry.example.net/own:1" },
      { kind: "CustomResourceDefinition", description: "such as quay.io/ceph/ceph:v1" },
    ];
    assert.deepEqual(imagesIn(objects), [
      "busybox:1.37",
      "quay.io/op/reloader:v1",
      `docker.io/envoy/envoy:v2@${digest}`,
    ]);
  });

  it("are requested where a container runtime pulls them", () => {
    const images = ["busybox:1", "a/b:1", "docker.io/redis:8", `quay.io/a/b:1@${digest}`, "host:5000/a:1"];
    assert.deepEqual(images.map(manifestUrl), [
      "https://registry-1.docker.io/v2/library/busybox/manifests/1",
      "https://registry-1.docker.io/v2/a/b/manifests/1",
      "https://registry-1.docker.io/v2/library/redis/manifests/8",
      `https://quay.io/v2/a/b/manifests/${digest}`,
      "https://host:5000/v2/a/manifests/1",
    ]);
  });
});

describe("the check for published charts and images", () => {
  const pod = { apiVersion: "v1", kind: "Pod", spec: { containers: [{ image: "quay.io/app/server:1" }] } };
  const files: Record<string, string | Buffer> = {
    "/charts.example.net/index.yaml": "entries: { app: [{ version: 1.0.0, urls: [app.tgz] }] }",
    "/charts.example.net/app.tgz": packChart("app", "1.0.0", { "templates/pod.yaml": JSON.stringify(pod) }),
    "/quay.io/token": '{ "token": "anonymous" }',
    "/quay.io/v2/app/server/manifests/1": "{}",
  };
  // A chart repository, and a registry that needs a token and answers 401 for images that are not public.
  const server = createServer(({ url = "", headers }, response) => {
    const content = files[url.replace(/\?.*/, "")];
    if (url.includes("/v2/") && (!content || headers.authorization !== "Bearer anonymous")) {
      response.writeHead(401, { "www-authenticate": 'Bearer realm="https://quay.io/token",service="quay.io"' }).end();
    } else response.writeHead(content ? 200 : 404).end(content);
  });
  let folder: string;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), "orrery-published-"));
    writeFileSync(join(folder, "helm"), '#!/bin/sh\ncat "$3"/templates/*\n', { mode: 0o700 });
    await once(server.listen(0, "127.0.0.1"), "listening");
    process.env.ORRERY_CHART_MIRROR = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  after(() => {
    delete process.env.ORRERY_CHART_MIRROR;
    server.close();
    rmSync(folder, { recursive: true });
  });

  it("fails for a chart version that was removed, and for an image that is no longer public", async () => {
    const charts = ["1.0.0", "2.0.0"].map((version) => ({
      entry: "app",
      chart: { repository: "https://charts.example.net", name: "app", version },
      namespace: "app",
      uses: [{ clusters: ["sol"], kubernetes: "1.35.0", values: {} }],
    }));
    const own = [{ entry: "backup", objects: [{ image: "quay.io/app/client:1" }] }];
    const counts = { passed: 0, failed: 0, unavailable: 0 };
    const results: string[] = [];
    for await (const text of checkPublished(charts, own, join(folder, "helm"), counts)) results.push(text);
    assert.deepEqual(
      results.map((text) => text.replace(/\n +/, " | ").replace(/; retry.*/, "")),
      [
        "passed  app: chart app 1.0.0",
        "failed  app: chart app 2.0.0 | cannot download chart app 2.0.0: https://charts.example.net has no chart app 2.0.0",
        "failed  backup: image quay.io/app/client:1 | https://quay.io/v2/app/client/manifests/1: HTTP status 401",
        "passed  app: image quay.io/app/server:1",
      ],
    );
    assert.deepEqual(counts, { passed: 2, failed: 2, unavailable: 0 });
  });
});
