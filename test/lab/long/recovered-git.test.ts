import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { Recovery } from "../../../src/features/backups/cli/recover/outcome.ts";
import { runCommand } from "../support/command-line.ts";
import { addBucket, loseEverything } from "../support/recovery-site.ts";
import { TestRepository } from "../support/repository.ts";
import { TestSite } from "../support/site.ts";

describe("the recovery of a downstream cluster from Git that has no data with backups", function () {
  this.timeout(900_000);
  const site = new TestSite(["shared", "sol"]);
  let key: string;
  after(() => site.remove());

  it("needs its keys, which the first up --push saves", async () => {
    key = await addBucket(site);
    site.edit("sol", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, overrides: {} });
      config.addons = {
        argocd: { settings: { repository: { url: TestRepository.url } } },
        "cert-manager": true,
        "cluster-api-operator": true,
        "external-secrets": true,
        sveltos: true,
      };
      config.downstream = {
        delivery: "git",
        proxmox: { url: "https://pve01.example.net:8006" },
        clusters: { media: { id: 1, workers: 1, bootTimeoutSeconds: 120 } },
      };
    });
    assert.deepEqual((await site.succeed("up sol --push")).sol?.warnings, []);
  });

  it("waits for its machines, and advises no further command", async () => {
    await loseEverything(site);

    const [sol] = ((await runCommand(site, 0, "recover", "--key", key)) as Recovery).clusters;
    const advice = sol?.warnings.filter((text) => /up sol|render/.test(text));
    assert.deepEqual({ advice, causes: sol?.platform?.causes }, { advice: [], causes: [] });
  });

  it("is not healthy, and advises a push, if the repository is lost too", async () => {
    await loseEverything(site);
    rmSync(join(site.folder, ".orrery/lab/repositories"), { recursive: true });

    const [sol] = ((await runCommand(site, 0, "recover", "--key", key)) as Recovery).clusters;
    assert.notEqual(sol?.platform?.state, "healthy");
    assert.match(String(sol?.warnings), /Git is behind the stack file.*up sol --push/);
  });
});
