import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { exampleKey } from "../../../src/addons/backup-store.ts";
import { readRecord, recordOf, recordType } from "../../../src/lab/kubernetes/helm-record.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { answerDecisions } from "../../support/decisions.ts";
import { events, importOf } from "../support/import.ts";
import { TestSite } from "../support/site.ts";

describe("import of a cluster with settings that `up` only tolerates", () => {
  const site = new TestSite();
  after(() => site.remove());
  const configure = (publicKey: string, registry: string) =>
    site.edit("luna", (config) => {
      const addons = {
        "talos-backup": { settings: { ...ownBackupSettings, publicKey } },
        spegel: { settings: { registries: [registry] } },
      };
      Object.assign(config, { controlPlanes: { count: 1, cores: 4 }, workers: {}, addons });
      config.acceptRisks = { "spegel-shares-images": true };
    });

  it("succeeds, and the next `up` changes no node once the stack file accepts them", async () => {
    configure(ownBackupSettings.publicKey, "https://registry.example.net");
    await site.deploy("luna");
    // As an earlier release would have deployed it.
    configure(exampleKey, "https://registry.example.net/v2");
    const edited = (value) => {
      const text = JSON.stringify(value).replaceAll(ownBackupSettings.publicKey, exampleKey);
      return JSON.parse(text.replaceAll("https://registry.example.net", "$&/v2"));
    };
    site.changeWorld((world) => {
      Object.assign(world, edited(world));
      // Helm's records have the values too, but compressed.
      const clusters = Object.values(world.parts.kubernetes.clusters);
      for (const secret of clusters.flatMap(({ objects }) => Object.values(objects))) {
        if (secret.type !== recordType) continue;
        const { values, manifest, chart, revision, status } = edited(readRecord(secret));
        const { labels, namespace } = secret.metadata;
        secret.data = recordOf({ name: labels.name, namespace, values, manifest }, chart, revision, status).data;
      }
    });
    site.edit("shared", ({ proxmox }) => {
      const { hosts } = Object(proxmox);
      for (const host of Object.keys(hosts)) hosts[host] = { ...hosts[host], threads: 2 };
    });
    rmSync(join(site.folder, ".orrery/lab/state"), { recursive: true });
    const mark = site.mark();

    await importOf(site, "luna");
    const { warnings = [], refusals = [] } = (await site.succeed("preview luna")).luna ?? {};
    assert.match(warnings.join("\n"), /lunacp01 has 4 cores/);
    assert.deepEqual(answerDecisions(site.folder, refusals.join("\n"), "accept").sort(), [
      "acceptRisks.addons-spegel-settings-registries-0: true",
      "acceptRisks.addons-talos-backup-settings-publicKey: true",
    ]);
    await site.succeed("up luna");
    assert.doesNotMatch(events(site, mark).join("\n"), /^(node|vm)\./m);
  });
});
