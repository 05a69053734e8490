/** Runs `npm run charts -- --published` as a whole, against the lab's repositories and a registry on loopback. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { text } from "node:stream/consumers";
import { catalogue } from "../../../src/catalogue/index.ts";
import { autoscalerChart } from "../../../src/features/downstream/resources/autoscaler.ts";
import { openChartRepositories } from "../../../src/lab/charts/chart-repositories.ts";
import { type LoopbackServer, serveHttp } from "../../../src/lab/loopback.ts";
import { emptyWorld } from "../../../src/lab/world/store.ts";
import { World } from "../../../src/lab/world/world.ts";
import { olderReleases, plannedClusters } from "../../../tools/charts/sample-clusters.ts";

const root = join(import.meta.dirname, "../../..");

/** Stands in for `helm template <release>`: each chart has one image, which has the name of its release. */
const helm = `#!/bin/sh\necho "{ apiVersion: v1, kind: Pod, image: quay.io/charts/$2:1 }"\n`;
const provider = "{ apiVersion: v1, kind: Pod, image: quay.io/providers/manager:1 }";

/** Paths that no longer exist: a chart of a repository, one of a registry, manifests, and an image. */
const missing =
  /\/ztunnel-[\d.]+\.tgz$|\/helm-charts\/spegel\/manifests\/|\/ipam-components\.yaml$|\/rclone\/manifests\//;

describe("the check for published charts and images, for the whole project", function () {
  this.timeout(600_000);
  const releases = [...plannedClusters(root), ...olderReleases().map(({ cluster }) => cluster)].map(
    ({ facts }) => facts.release,
  );
  let repositories: LoopbackServer;
  let mirror: LoopbackServer;
  let folder: string;
  let exitCode: number;
  let results: string[];

  before(async () => {
    repositories = await openChartRepositories(new World(emptyWorld(), () => undefined), releases);
    mirror = await serveHttp(async ({ url = "", headers: { accept = "", authorization = "" } }, response) => {
      if (missing.test(url)) response.writeHead(404).end();
      else if (url.endsWith("-components.yaml")) response.end(provider);
      else if (accept.includes("image.index")) response.end("{}");
      else {
        const reply = await fetch(`${repositories.url}${url}`, { headers: { authorization } });
        response.writeHead(reply.status, Object.fromEntries(reply.headers)).end(await reply.bytes());
      }
    });
    folder = mkdtempSync(join(tmpdir(), "orrery-published-"));
    writeFileSync(join(folder, "helm"), helm, { mode: 0o700 });
    const env = { ...process.env, PATH: `${folder}${delimiter}${process.env.PATH}`, ORRERY_CHART_MIRROR: mirror.url };
    const args = [join(root, "tools/charts/main.ts"), "--published"];
    const command = spawn(process.execPath, args, { env, stdio: ["ignore", "pipe", "inherit"] });
    const [output, [code]] = await Promise.all([text(command.stdout), once(command, "exit")]);
    [exitCode, results] = [code, output.split("\n").filter((line) => /^(passed|failed) /.test(line))];
  });
  after(() => {
    mirror?.close();
    repositories?.close();
    rmSync(folder, { recursive: true, force: true });
  });

  const unchecked = (subjects: readonly string[]) =>
    subjects.filter((subject) => !results.some((line) => line.endsWith(subject)));

  it("fails for what is missing, and for nothing else", () => {
    const failed = results.filter((line) => line.startsWith("failed"));
    // Istio has another version for the oldest Kubernetes.
    assert.deepEqual(
      failed.map((line) => line.match(/chart \S+|[\w-]+\.yaml|image [^:]+/)?.[0]),
      ["chart ztunnel", "chart ztunnel", "chart spegel", "ipam-components.yaml", "image docker.io/rclone/rclone"],
    );
    assert.equal(exitCode, 1);
  });

  it("downloads every chart in the version of every release", () => {
    const charts = [...catalogue(), { name: autoscalerChart.name, chart: autoscalerChart }].flatMap(({ name, chart }) =>
      releases.flatMap((release) => {
        const version = typeof chart?.version === "function" ? chart.version({ release } as never) : chart?.version;
        return chart ? `${name}: chart ${chart.name} ${version}` : [];
      }),
    );
    assert.deepEqual(unchecked(charts), []);
  });

  it("requests the images of all charts and providers", () => {
    const available = results.flatMap((line) => line.match(/^passed +(\S+): chart /)?.[1] ?? []);
    const images = [...available.map((name) => `quay.io/charts/${name}:1`), "quay.io/providers/manager:1"];
    assert.deepEqual(unchecked(images), []);
  });

  it("requests every image that the sources name", () => {
    const images = globSync(
      "{components,src/{addons,catalogue,model/defaults,features/*/{delivery,resources}}}/**/*.ts",
      { cwd: root },
    ).flatMap((file) => readFileSync(join(root, file), "utf8").match(/(?<=")[\w.]+\.io\/[\w./-]+:[\w.-]+(?=")/g) ?? []);
    assert.ok(images.length > 10);
    assert.deepEqual(unchecked(images), []);
  });
});
