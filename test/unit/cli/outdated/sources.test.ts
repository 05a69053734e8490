import assert from "node:assert/strict";
import { newerThan, VersionSources } from "../../../../src/cli/outdated/sources.ts";
import { file, type Reply, replyTo, restoreNetwork } from "../../addons/charts/server.ts";

describe("sources of versions", () => {
  afterEach(restoreNetwork);
  const first = "https://example.net/v2/charts/app/tags/list?n=1000";
  const second = `${first}&last=1.0.0`;
  const tags = () => new VersionSources().chart({ repository: "oci://example.net/charts", name: "app" });
  const page =
    (body: unknown, next?: string): Reply =>
    () =>
      Response.json(body, { headers: next ? { link: `<${first}>; rel="prev", <${next}>; rel="next"` } : {} });
  const status =
    (status: number, headers = {}): Reply =>
    () =>
      new Response("", { status, headers });

  it("read all pages of a registry with one token, which no other host gets", async () => {
    const challenge = status(401, { "www-authenticate": 'Bearer realm="https://example.net/token",scope="pull"' });
    const guarded =
      (reply: Reply): Reply =>
      (headers) =>
        (headers.authorization === "Bearer t" ? reply : challenge)(headers);
    const requested = replyTo({
      "https://example.net/token?scope=pull": page({ access_token: "t" }),
      [first]: guarded(page({ tags: ["1.0.0"] }, second.replace("example.net", "example.org"))),
      [second]: guarded(page({ tags: ["1.1.0_up2"] })),
    });
    assert.deepEqual(await tags(), ["1.0.0", "1.1.0+up2"]);
    assert.equal(requested.length, 4);
  });

  it("continue after a full page without a link", async () => {
    const full = page({ tags: Array(1000).fill("1.0.0") });
    for (const [reply, last] of [
      [page({ tags: ["2.0.0"] }), "2.0.0"],
      [full, "1.0.0"],
    ] as const) {
      replyTo({ [first]: full, [second]: reply });
      assert.equal((await tags()).at(-1), last);
    }
  });

  const failures: [Reply, string][] = [
    [status(404), `${second}: HTTP status 404`],
    [status(429, { "retry-after": "60" }), `${second}: HTTP status 429; the rate limit ends in 60 seconds`],
    [
      status(403, { "x-ratelimit-remaining": "0", "x-ratelimit-reset": "1800000000" }),
      `${second}: HTTP status 403; the rate limit ends at 08:00:00 UTC`,
    ],
    [file("<html>Log in</html>"), `${second}: the response has an unexpected format`],
    [page({ tags: [] }, first), `${first}: the list has no last page`],
  ];
  for (const [reply, message] of failures) {
    it(`fail on the second page, without a retry: ${message.split(": ")[1]}`, async () => {
      const requested = replyTo({
        [first]: page({ tags: ["1.0.0"] }, second.replace("https://example.net", "")),
        [second]: reply,
      });
      await assert.rejects(tags(), { message });
      assert.deepEqual(requested, [first, second]);
    });
  }

  it("only list the releases on GitHub that have the manifests", async () => {
    const release = { prerelease: false, assets: [{ name: "a.yaml" }] };
    const next = "https://api.github.com/repositories/1/releases?per_page=100&page=2";
    replyTo({
      "https://api.github.com/repos/a/b/releases?per_page=100": page(
        [
          { ...release, tag_name: "v3.0.0", prerelease: true },
          { ...release, tag_name: "v2.0.0", assets: [] },
        ],
        next,
      ),
      [next]: page([{ ...release, tag_name: "v1.0.0" }]),
    });
    const chart = { repository: "https://github.com/a/b", name: "b", manifests: { file: "a.yaml", folder: "" } };
    assert.deepEqual(await new VersionSources().chart(chart), ["1.0.0"]);
  });

  it("omit pre-releases and other tags, and are not trusted if they end before the current version", () => {
    assert.deepEqual(newerThan("v1.2.0", ["1.9.0", "v1.9.0", "v1.10.0", "v2.0.0-rc.1", "latest", "3"]), [
      "v1.10.0",
      "v1.9.0",
    ]);
    assert.throws(() => newerThan("1.2.0", ["1.1.0"]), {
      message: "its source lists neither 1.2.0 nor a newer version",
    });
  });
});
