import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { planIn } from "../../../src/features/router/resources/router-record.ts";
import { deletePath, setPath } from "../../../src/lab/vyos/config-tree.ts";
import { showCommands } from "../../../src/lab/vyos/router.ts";
import { schemaOf } from "../../../src/lab/vyos/schema.ts";
import { types } from "../../../src/model/resource-types.ts";
import { earlierScript, routerConfig } from "../../support/routers.ts";
import { changed } from "../support/judge.ts";
import { TestSite } from "../support/site.ts";

const vif = "interfaces ethernet eth1 vif 103";
const nas = "service dhcp-server shared-network-name CLUSTER-103 subnet 10.103.0.0/24 static-mapping nas";
const foreign = [
  `${vif} address '192.168.50.1/24'`,
  `${nas} ip-address '10.103.0.150'`,
  `${nas} mac-address '02:00:00:00:00:01'`,
];

describe("a router that an administrator also configures", () => {
  const site = new TestSite(["shared", "terra"]);
  after(() => site.remove());

  const lines = (): string[] => showCommands(site.world().parts.routers[routerConfig.host]).match(/(?<=^set ).*/gm);
  const byHand = (change: typeof setPath, paths: string[]) =>
    site.changeWorld(({ parts }) => {
      const { running } = parts.routers[routerConfig.host];
      for (const path of paths) change(running, schemaOf("1.4"), path.replaceAll("'", "").split(" "));
    });
  const editRouter = (changes: object) =>
    site.edit("shared", (config) => {
      config.routers = { edge: { ...routerConfig, ...changes } };
    });
  const editCluster = (changes: object) => site.edit("terra", (config) => void Object.assign(config, changes));
  const run = async (command: string) => (await site.run(command)).stacks.find(({ stack }) => stack === "terra");
  const shownLines = ({ changes }) => changes.find(({ urn }) => urn.endsWith("terra-router")).effect.split("\n");

  function storeEarlierScript(): void {
    const file = ".orrery/lab/state/.pulumi/stacks/orrery/terra.json";
    const state = JSON.parse(site.read(file));
    const { inputs, outputs } = state.checkpoint.latest.resources.find(({ type }) => type === types.remoteCommand);
    inputs.stdin = earlierScript(planIn(inputs.stdin));
    outputs.stdin = inputs.stdin;
    writeFileSync(join(site.folder, file), JSON.stringify(state));
  }

  before(async () => {
    editRouter({});
    editCluster({
      controlPlanes: { count: 1 },
      workers: { wk: { count: 2 } },
      network: { mode: "vlan", router: "edge" },
    });
    await site.succeed("up shared");
  });

  it("refuses a VLAN that the router already uses, before the first change", async () => {
    byHand(setPath, [`${vif} description 'cameras'`]);
    const mark = site.mark();
    const terra = await run("up terra --only");
    assert.equal(terra.result, "failed");
    assert.match(JSON.stringify(terra), /already uses `interfaces ethernet eth1 vif 103`.*cameras/);
    const changes = site.recordsSince(mark).filter(({ kind }) => /^(router|command|vm)\./.test(kind));
    assert.deepEqual(changes, []);
    byHand(deletePath, [vif]);
    assert.ok(shownLines(await run("preview terra --only")).includes(`+ set ${vif} description 'cluster-terra'`));
    await site.succeed("up terra --only");
  });

  it("keeps the lines of an administrator, and previews each line that it deletes", async () => {
    byHand(setPath, foreign);
    storeEarlierScript();
    assert.equal((await run("up terra --only")).result, "unchanged");
    editCluster({ workers: { wk: { count: 1 } } });
    const before = lines();
    const shown = shownLines(await run("preview terra --only")).slice(1);
    await site.succeed("up terra --only");
    const lost = before.filter((line) => !lines().includes(line));
    assert.equal(lost.length, 2);
    assert.deepEqual(
      lost.map((line) => `- set ${line}`),
      shown,
    );
  });

  it("previews the lines of a router that is removed", async () => {
    editCluster({ network: { mode: "vlan" }, allowDataLoss: ["network.router"] });
    assert.ok(shownLines(await run("preview terra --only")).includes(`- set ${vif} address '10.103.0.254/24'`));
    editCluster({ network: { mode: "vlan", router: "edge" }, allowDataLoss: [] });
  });

  it("is not destroyed with the script of 1.7, until `updateScript` has replaced it", async () => {
    storeEarlierScript();
    const before = lines();
    const mark = site.mark();
    assert.match(JSON.stringify(await run("destroy terra --yes")), /would also delete these lines.*nas.*updateScript/);
    assert.deepEqual(site.recordsSince(mark, "vm.delete"), []);
    editRouter({ updateScript: true });
    const { terra } = await site.succeed("up terra --only");
    assert.deepEqual(changed(terra, "update"), ["Command terra-router"]);
    assert.deepEqual(lines(), before);
    const destroyed = await site.succeed("destroy terra --yes");
    assert.match(JSON.stringify(destroyed), /stays, because [^"]*10\.103\.0\.254/);
    assert.deepEqual(
      lines().filter((line) => foreign.includes(line)),
      foreign,
    );
    assert.ok(!lines().some((line) => line.includes("terracp01")));
  });
});
