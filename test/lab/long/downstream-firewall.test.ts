import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { answerDecisions } from "../../support/decisions.ts";
import { homeCluster, homeShared, lan, ownRanges } from "../../support/home-site.ts";
import { runPulumi } from "../support/plain-pulumi.ts";
import { TestSite } from "../support/site.ts";

describe("the firewall of downstream machines", function () {
  this.bail(true);
  const site = new TestSite([]);
  after(() => site.remove());
  const write = (stack, config) => writeFileSync(join(site.folder, `Pulumi.${stack}.yaml`), stringify({ config }));

  function define(firewall: boolean | undefined, enabled = true): void {
    const cluster = homeCluster({ network: ownRanges, workers: 1 }, { network: lan, firewall });
    Object.assign(cluster.downstream.proxmox, { pool: "downstream", templatePool: "templates" });
    write("x", { "orrery:cluster": cluster });
    const shared = { ...homeShared({ pve1: {} }), firewall: { enabled, managementRanges: ["10.0.10.0/24"] } };
    write("shared", { "orrery:shared": shared });
  }

  /** Returns for each VM of a pool whether it drops all traffic but that of its rules. */
  function filtered(pool: string): boolean[] {
    const { vms, firewall } = site.world().parts.proxmox;
    return Object.values(vms)
      .filter(({ config }) => config.poolId === pool)
      .map(({ vmId, config }) => {
        const { options, rules = [] } = firewall[`vm/${vmId}`] ?? {};
        const isEnabled = config.networkDevices?.[0]?.firewall && options?.enabled && options.inputPolicy === "DROP";
        return Boolean(isEnabled) && rules.some(({ source }) => source === "10.0.10.0/24");
      });
  }

  const open = /x needs a decision before its next `up`:\s+1\. the firewall does not cover downstream machines/;

  const refusalOf = async (line: string): Promise<string> =>
    (await site.run(line)).stacks
      .flatMap(({ failure }) => failure?.causes.map(({ message }) => message) ?? [])
      .join("\n");

  it("is off in a site without a firewall", async () => {
    define(undefined, false);
    await site.succeed("up x");
    assert.deepEqual([filtered("templates"), filtered("downstream")], [[false], [false, false]]);
  });

  it("needs a decision once the site has one, which only stops up", async () => {
    define(undefined);
    const mark = site.mark();
    assert.match(await refusalOf("up x"), open);
    assert.match(String((await runPulumi(site.folder, "x", "up")).failure), open);
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => /^(vm|firewall|machine)\./.test(kind)),
      [],
    );
    const { x } = await site.succeed("preview x --only");
    assert.match(String(x.refusals), open);
    assert.deepEqual(
      x.changes.filter(({ name }) => /template|media/.test(name)),
      [],
    );
    await site.succeed("status x");
  });

  it("replaces the machines with filtered ones after the printed fix, and announces that", async () => {
    answerDecisions(site.folder, await refusalOf("up x --only"), "fix");
    const { x } = await site.succeed("up x");
    assert.match(String(x.warnings), /one at a time: media-/);
    await site.pass(300);
    assert.deepEqual([filtered("templates"), filtered("downstream")], [[true], [true, true]]);
    assert.deepEqual((await site.succeed("preview x --only")).x.changes, []);
  });

  it("filters a template that replaces a lost one", async () => {
    site.changeWorld(({ parts: { proxmox } }) => {
      const { vmId } = Object.values(proxmox.vms).find(({ config }) => config.template);
      delete proxmox.vms[vmId];
      delete proxmox.firewall[`vm/${vmId}`];
    });
    await site.succeed("up x --only --refresh");
    assert.deepEqual(filtered("templates"), [true]);
  });

  it("replaces the machines again when it is turned off", async () => {
    define(false);
    await site.succeed("up x --only");
    await site.pass(300);
    assert.deepEqual([filtered("templates"), filtered("downstream")], [[false], [false, false]]);
  });
});
