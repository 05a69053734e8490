import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { minorNumber } from "../../../src/config/compatibility.ts";
import { newestDefaults } from "../../../src/config/defaults.ts";
import { imageVersion } from "../../../src/model/defaults/images.ts";
import { decodeRecord } from "../../../src/operations/clients/helm-storage.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { runInLab } from "../support/lab-command.ts";
import { runPulumi } from "../support/plain-pulumi.ts";
import { withPlainStack } from "../support/plain-stack.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

const usual = imageVersion("openbao", { release: { defaults: newestDefaults } });
/** Returns a tag that is some minor versions newer than the default. */
const later = (minors: number, patch = 0): string => `${usual.split(".")[0]}.${minorNumber(usual) + minors}.${patch}`;

describe("the backup before an upgrade of OpenBAO", () => {
  const site = new TestSite();
  const pin = (openbao: string): void =>
    site.edit("shared", ({ releases }) => Object.assign(Object(releases).stable, { imageTags: { openbao } }));
  const runs = (tag: string): boolean =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {})
      .flatMap(({ objects }) => Object.values(objects))
      .map((each) => (each.metadata.name.startsWith("sh.helm.release.v1.openbao.") ? decodeRecord(each) : each))
      .some((each) => JSON.stringify(each).includes(`"tag":"${tag}"`));
  const job = { provider: "kubectl", argument: "openbao-manual-backup" };
  const failing = [{ ...job, kind: "error", message: "no answer" }];
  /** Notes whether a version was deployed at each request about the backup's job. */
  function watch(tag: string) {
    const requests: boolean[] = [];
    return { requests, faults: [{ ...job, kind: "meanwhile", happens: () => void requests.push(runs(tag)) }] };
  }
  let ofOneBackup: boolean[] = [];
  async function up(tag: string, options: object = {}) {
    pin(tag);
    const { stacks } = await site.run("up luna --push", silent, { previewFirst: true, ...options });
    return { ...stacks.at(-1) };
  }
  /** Returns the warnings. */
  async function plainUp(tag: string, faults: object[]): Promise<string> {
    pin(tag);
    await site.succeed("up shared");
    const warnings: string[] = [];
    const onEvent = ({ diagnosticEvent: event }) => event?.severity === "warning" && warnings.push(event.message);
    await withPlainStack(site.folder, "luna", { faults }, (stack) =>
      stack.up({ onEvent, signal: neverStopped.engine }),
    );
    return warnings.join();
  }

  before(async () => {
    const repository = { url: "https://git.example.net/clusters.git", takesOver: true };
    site.edit("shared", (config) => Object.assign(config, { backup: ownBackupSettings, confirm: true }));
    site.edit("luna", (config) => {
      Object.assign(config, { domain: "luna.example.net", controlPlanes: { count: 1 }, workers: {} });
      config.addons = {
        openebs: { settings: { defaultClass: true } },
        "cert-manager": true,
        argocd: { settings: { repository } },
        openbao: { settings: { replicas: 1, selfSetUp: {} } },
      };
    });
    await site.succeed("up luna --push");
  });
  after(() => site.remove());

  it("is taken by plain Pulumi before the new version starts", async () => {
    const { requests, faults } = watch(later(1));
    assert.doesNotMatch(await plainUp(later(1), faults), /no new backup/);
    assert.deepEqual([[...new Set(requests)], runs(later(1))], [[false], true]);
    ofOneBackup = requests;
  });

  it("is not taken for a patch version", async () => {
    const { requests, faults } = watch(later(1, 1));
    await plainUp(later(1, 1), faults);
    assert.deepEqual([requests, runs(later(1, 1))], [[], true]);
  });

  it("stops the upgrade if it fails, until the user accepts that", async () => {
    const ask = async (lines: string[]) => !/no new backup.*openbao/.test(lines.join());
    const { result } = await up(later(2), { faults: failing, ask });
    assert.deepEqual([result, runs(later(2))], ["skipped", false]);
    const key = `upgrade-without-backup-openbao-${later(2).split(".", 2).join("-")}`;
    const refusal = new RegExp(`no new backup .*no answer.*\`${key}: true\` under`, "s");
    assert.match(JSON.stringify((await up(later(2), { faults: failing })).failure), refusal);
    await assert.rejects(plainUp(later(2), failing), refusal);
    assert.equal(runs(later(2)), false);
    site.edit("luna", (config) => Object.assign(config, { acceptRisks: { [key]: true } }));
    assert.match(
      await plainUp(later(2), failing),
      /no new backup before an upgrade that cannot be undone: .*no answer/,
    );
    assert.equal(runs(later(2)), true);
  });

  for (const [delivery, tag] of [
    ["direct", later(3)],
    ["argocd", later(4)],
  ]) {
    it(`is taken once by up --push with the delivery ${delivery}`, async () => {
      if (delivery !== "direct") {
        site.edit("luna", ({ addons }) => Object.assign(Object(addons).openbao, { delivery }));
        await site.succeed("up luna --push");
      }
      const { requests, faults } = watch(tag);
      const { failure, warnings } = await up(tag, { faults });
      assert.deepEqual([failure, requests, runs(tag)], [undefined, ofOneBackup, true]);
      assert.doesNotMatch(String(warnings), /no new backup/);
    });
  }

  it("is taken by render, before it writes the new version", async () => {
    const to = join(site.folder, "git");
    const repository = join(site.folder, ".orrery/lab/repositories/git.example.net/clusters.git");
    execFileSync("git", ["clone", "--quiet", repository, to]);
    pin(later(5));
    const { code, stdout, stderr } = await runInLab(site.folder, ["render", "luna", "--to", to]);
    assert.equal(code, 0, stdout + stderr);
    assert.match(stderr, /luna: backing up openbao/);
    assert.match(stdout, /~ .*openbao/);
    assert.doesNotMatch(stdout, /no new backup/);
    pin(later(4));
  });

  it("does not stop a plain destroy if it fails", async () => {
    site.edit("luna", (config) => {
      delete config.acceptRisks;
      Object(config.addons).argocd.settings.repository.takesOver = false;
    });
    await site.succeed("up luna --push");
    await assert.rejects(plainUp(later(5), failing), /no new backup/);
    const { changes, failure } = await runPulumi(site.folder, "luna", "destroy", { faults: failing });
    assert.equal(failure, undefined);
    assert.ok(changes.length > 0);
  });
});
