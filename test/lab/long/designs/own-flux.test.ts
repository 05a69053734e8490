import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "../../support/command-line.ts";
import { followPage, typeCommands } from "../../support/follow-page.ts";
import { addBucket, loseEverything } from "../../support/recovery-site.ts";
import { TestSite } from "../../support/site.ts";

describe("examples/own-flux", function () {
  this.timeout(1_800_000);
  const site = new TestSite([]);
  after(() => site.remove());
  const releases = (mark: number, kind: string): string =>
    site
      .recordsSince(mark, kind)
      .map(({ subject }) => subject)
      .join();

  it("is healthy after the commands of its README, which install the CRDs before Cilium", async () => {
    rmSync(join(site.folder, "Pulumi.yaml"));
    assert.match(await followPage("examples/own-flux/README.md", site.folder), /luna: healthy/);
    assert.match(releases(0, "helm.install"), /monitoring-crds.*cilium.*coredns.*flux-operator$/);
  });

  it("is recovered in the same order, once it has backups", async () => {
    const key = await addBucket(site);
    await runCommand(site, 0, "up", "--yes");
    await runCommand(site, 0, "backup", "luna");
    await loseEverything(site);
    await runCommand(site, 0, "recover", "--key", key);
    await runCommand(site, 0, "status", "--strict");
    assert.match(releases(0, "helm.install"), /monitoring-crds.*cilium.*coredns.*flux-operator/);
  });

  it("removes an add-on before one that a later edit has put into its `after`", async () => {
    const change = async (more: object): Promise<void> => {
      site.edit("luna", ({ addons }) => Object.assign(addons as object, more));
      await typeCommands(site.folder, ["npx orrery up luna --lab"]);
    };
    await change({ spegel: { after: ["cert-manager"], values: { serviceMonitor: { enabled: true } } } });
    const mark = site.mark();
    await change({ spegel: false, "cert-manager": false, "flux-operator": undefined });
    assert.match(releases(mark, "helm.uninstall"), /flux-operator.*spegel.*cert-manager$/);
  });
});
