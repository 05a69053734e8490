import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import semver from "semver";
import { stringify } from "yaml";
import { completeAnswers } from "../../../../../../src/cli/init/answers.ts";
import { type Files, plannedSite, stackFilesFor } from "../../../../../../src/cli/init/new-site.ts";
import { firstRelease } from "../../../../../../src/cli/init/templates.ts";
import { writeNewestPatches } from "../../../../../../src/cli/outdated/new-site.ts";
import { readStackFiles } from "../../../../../../src/config/load.ts";
import { type LoopbackServer, listenOnLoopback } from "../../../../../../src/lab/loopback.ts";
import { limitWarnings, untestedWarnings } from "../../../../../../src/program/charts/chart-warnings.ts";
import { type PlannedChart, plannedCharts } from "../../../../../../src/program/charts/planned-charts.ts";
import { planCluster } from "../../../../../../src/program/plan/plan.ts";
import { projectFolder } from "../../../../../../src/setup/places.js";

const raised = (version: string, step: "patch" | "minor" = "patch"): string =>
  version.replace(/\d.*/, String(semver.inc(version, step)));
const published = (version: string): string[] => [version, raised(version), raised(version, "minor")];

describe("the patches of a new site", () => {
  const original = process.env;
  let folder: string;
  let server: LoopbackServer;
  let files: Files;
  let charts: PlannedChart[];
  /** Requests that the mirror accepts and never answers. */
  let silent: RegExp;
  let onSilence: (() => unknown) | undefined;
  const shared = (): string => readFileSync(join(folder, "Pulumi.shared.yaml"), "utf8");

  function answer(url: string): string {
    if (url.endsWith("/versions")) return JSON.stringify(published(firstRelease.talos));
    if (url.includes("/kubelet/tags")) return JSON.stringify({ tags: published(`v${firstRelease.kubernetes}`) });
    if (url.includes("/releases?")) {
      const assets = charts.flatMap(({ chart }) => (chart.manifests ? { name: chart.manifests.file } : []));
      const tags = published(`v${firstRelease.gatewayApi}`);
      return JSON.stringify(tags.map((tag) => ({ tag_name: tag, prerelease: false, assets })));
    }
    const entries = charts.map(({ chart }) => [chart.name, published(chart.version).map((version) => ({ version }))]);
    return stringify({ entries: Object.fromEntries(entries) }, { indentSeq: false });
  }

  function writeSite(): void {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  }

  async function init(more: NodeJS.ProcessEnv = {}): Promise<string> {
    const env = { HOME: folder, ORRERY_CHART_MIRROR: server.url, ORRERY_IMAGE_MIRROR: server.url, ...more };
    const args = [join(projectFolder, "src/cli/main.ts"), "init", "--folder", folder];
    return (await promisify(execFile)(process.execPath, args, { env, timeout: 90_000 })).stdout;
  }

  before(async () => {
    files = stackFilesFor(await completeAnswers({}));
    charts = plannedCharts(plannedSite(files, "luna").plans.luna ?? assert.fail());
  });
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), "orrery-init-test-"));
    silent = /^$/;
    server = await listenOnLoopback(
      createServer(({ url = "" }, response) => (silent.test(url) ? onSilence?.() : response.end(answer(url)))),
    );
    process.env = { ...original, ORRERY_CHART_MIRROR: server.url, ORRERY_IMAGE_MIRROR: server.url };
  });
  afterEach(() => {
    process.env = original;
    server.close();
    rmSync(folder, { recursive: true });
  });

  it("are the newest ones, and cause no warning", async () => {
    const text = await init();
    assert.ok(text.includes(`newer patches:\n  talos ${raised(firstRelease.talos)}\n`), text);
    assert.doesNotMatch(text, /Could not/);
    const plan = planCluster("luna", readStackFiles(folder));
    const now = plannedCharts(plan);
    assert.equal(plan.facts.release.kubernetes, raised(firstRelease.kubernetes));
    assert.deepEqual(
      now.map(({ chart }) => chart.version),
      charts.map(({ chart }) => raised(chart.version)),
    );
    const ofAddons = plan.addons.flatMap(({ warnings = [] }) => warnings);
    assert.deepEqual([...untestedWarnings(now, () => undefined), ...limitWarnings(now), ...ofAddons], []);
  });

  it("do not reach an existing site", async () => {
    writeSite();
    assert.doesNotMatch(await init(), /patches/);
    assert.equal(shared(), files["Pulumi.shared.yaml"]);
  });

  it("are left for later if a source never answers, or refuses the connection", async () => {
    writeSite();
    silent = /./;
    const unanswered = await writeNewestPatches(folder, AbortSignal.timeout(100));
    server.close();
    for (const lines of [unanswered, await writeNewestPatches(folder)])
      assert.match(lines.join("\n"), /^Could not look up .*\nTo get them later, run: .*outdated --update patches$/);
    assert.equal(shared(), files["Pulumi.shared.yaml"]);
  }).timeout(30_000);

  it("do not keep init running behind a proxy that never answers", async () => {
    const proxy = await listenOnLoopback(createServer().on("connect", (_, socket) => socket.on("error", () => {})));
    const env = { HTTPS_PROXY: proxy.url, ORRERY_IMAGE_MIRROR: server.url.replace("http:", "https:") };
    assert.match(await init(env).finally(() => proxy.close()), /To get them later/);
  });

  it("come from the other sources if one never answers", async () => {
    writeSite();
    silent = /kubelet\/tags/;
    const deadline = new AbortController();
    onSilence = () => setTimeout(() => deadline.abort(new Error("timeout")), 500);
    const lines = await writeNewestPatches(folder, deadline.signal);
    assert.match(lines.join("\n"), /newest patches of .*kubernetes.*timeout\nTo get them later/);
    const { talos, kubernetes } = readStackFiles(folder).shared.releases.stable;
    assert.deepEqual([talos, kubernetes], [raised(firstRelease.talos), firstRelease.kubernetes]);
  }).timeout(30_000);
});
