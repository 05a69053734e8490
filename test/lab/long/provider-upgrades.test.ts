import assert from "node:assert/strict";
import { requestOf } from "../../support/run-request.ts";
import { runRequest } from "../support/checked-runs.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

const coreKey = "CoreProvider.operator.cluster.x-k8s.io/cluster-api-system/cluster-api";
const podsKey = "Deployment.apps/cluster-api-system/coreprovider-cluster-api";

describe("an upgrade of Cluster API", function () {
  this.timeout(1_800_000);
  let site: TestSite;
  const find = (key: string) => Object.values(site.world().parts.kubernetes.clusters)[0].objects[key];
  const setCore = (version: string): void =>
    site.edit("shared", (config) => {
      config.confirm = true;
      config.releases.stable.charts = { "cluster-api": version };
    });
  const failDownloadsUntil = (downloadsFailUntilMs: number): void =>
    site.changeWorld(({ parts }) => {
      Object.assign(Object.values(parts.kubernetes.clusters)[0], { downloadsFailUntilMs });
    });

  async function deployOld(delivery: string, flags = ""): Promise<void> {
    site = new TestSite(["shared", "x"], "../test/lab/cases/merged-version-never-reaches-git");
    site.edit("x", (config) => {
      const operator = { delivery, settings: { infrastructure: [] } };
      const argocd = delivery === "argocd" && config.addons.argocd;
      config.addons = { argocd, "cert-manager": true, "cluster-api-operator": operator };
    });
    setCore("1.12.10");
    await site.succeed(`up x${flags}`);
    setCore("1.14.2");
    await site.succeed("up shared");
  }
  afterEach(() => site.remove());

  it("names a failed download, and waits for the new controller in the next run", async () => {
    await deployOld("direct");
    failDownloadsUntil(Number.MAX_SAFE_INTEGER);
    const [{ failure }] = (await site.run("up x --only", silent, { previewFirst: false })).stacks;
    assert.match(JSON.stringify(failure), /cluster-api does not run v1.14.2 .*ComponentsFetchError/);
    failDownloadsUntil(0);
    assert.equal((await site.succeed("up x --only")).x.changes.length, 1);
    const { installedVersion, conditions } = find(coreKey).status;
    assert.deepEqual([installedVersion, find(podsKey).status.readyReplicas], ["v1.14.2", 1]);
    assert.deepEqual([conditions[0].observedGeneration, conditions[1].status], [1, "False"]);
    assert.deepEqual((await site.succeed("preview x --only")).x.changes, []);
  });

  it("asks before a push, even if the state already has the version", async () => {
    await deployOld("argocd", " --push");
    await site.succeed("up x --only");
    for (const answer of [false, true]) {
      const questions: string[] = [];
      const ask = async (lines: string[]): Promise<boolean> => questions.push(lines.join("\n")) > 0 && answer;
      const request = requestOf(["up", "x", "--only", "--push", "--lab", "--folder", site.folder]);
      const outcome = await runRequest(request, { display: () => silent, stop: neverStopped, ask });
      assert.match(questions.join("\n"), /^x: .*\n.*\n.*from v1.12.10 to v1.14.2 cannot be undone.*$/);
      assert.deepEqual([outcome?.ok, outcome?.stacks[0].git?.pushed.length], [answer, answer ? 1 : 0]);
    }
  });
});
