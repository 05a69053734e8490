import assert from "node:assert/strict";
import { decodeRecord } from "../../../operations/clients/helm-storage.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { silent, TestSite } from "../support/site.ts";

describe("the backup before an upgrade of OpenBAO", () => {
  const site = new TestSite();
  const pin = (openbao: string): void =>
    site.edit("shared", ({ releases }) => Object.assign(Object(releases).stable, { imageTags: { openbao } }));
  const runs = (tag: string): boolean =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {})
      .flatMap(({ objects }) => Object.values(objects))
      .map((each) => (each.metadata.name.startsWith("sh.helm.release.v1.openbao.") ? decodeRecord(each) : each))
      .some((each) => JSON.stringify(each).includes(`"tag":"${tag}"`));
  /** Returns the outcome, and whether the new version was deployed at the start of each backup. */
  async function up(tag: string, options: object = {}) {
    const backups: boolean[] = [];
    const phase = (_: string, name: string): void => void (name === "backing up openbao" && backups.push(runs(tag)));
    pin(tag);
    const { stacks } = await site.run("up luna --push", { ...silent, phase }, { previewFirst: true, ...options });
    return { ...stacks.at(-1), backups };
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

  it("is taken before the new version starts", async () => {
    const { failure, warnings, backups } = await up("2.7.0");
    assert.deepEqual([failure, backups, runs("2.7.0")], [undefined, [false], true]);
    assert.doesNotMatch(String(warnings), /no new backup/);
  });

  it("lets the user stop if it fails, and only warns without questions", async () => {
    const faults = [{ provider: "kubectl", kind: "error", argument: "openbao-manual-backup", message: "no answer" }];
    const ask = async (lines: string[]) => !/no new backup.*openbao/.test(lines.join());
    await up("2.8.0", { faults, ask });
    assert.equal(runs("2.8.0"), false);
    const { failure, warnings } = await up("2.8.0", { faults });
    assert.deepEqual([failure, runs("2.8.0")], [undefined, true]);
    assert.match(String(warnings), /no new backup before an upgrade that cannot be undone: .*no answer/);
  });

  it("is taken once before the push if only Git manages the add-on", async () => {
    site.edit("luna", ({ addons }) => Object.assign(Object(addons).openbao, { delivery: "argocd" }));
    await site.succeed("up luna --push");
    const { failure, warnings, backups } = await up("2.9.0");
    assert.deepEqual([failure, backups, runs("2.9.0")], [undefined, [false], true]);
    assert.doesNotMatch(String(warnings), /no new backup/);
  });
});
