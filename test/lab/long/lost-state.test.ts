import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { newestDefaults } from "../../../src/config/defaults.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { assumedDefaults, changesOf, events, importOf } from "../support/import.ts";
import { hooksEnded, keepCheckpoints } from "../support/kill-engine.ts";
import { TestSite } from "../support/site.ts";

describe("import of a cluster whose state is lost", () => {
  const site = new TestSite();
  keepCheckpoints();
  after(() => site.remove());

  const secretsIn = () =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {})
      .flatMap(({ objects }) => Object.values(objects))
      .filter(({ kind, metadata }) => kind === "Secret" && !metadata.name.startsWith("sh.helm"))
      .map(({ data, stringData }) => JSON.stringify([data, stringData]));

  it("finishes after an interruption, and leaves nothing to change on nodes and hosts", async () => {
    site.edit("shared", (config) => {
      const { hosts } = config.proxmox as { hosts: Record<string, unknown> };
      hosts.pve01 = { addresses: ["10.255.0.1"] };
      Object.assign(config, { firewall: { enabled: true, managementRanges: ["192.168.0.0/24"] }, sdn: {} });
    });
    site.edit("luna", (config) => {
      const addons = {
        minio: true,
        openebs: { settings: { defaultClass: true } },
        "talos-backup": { settings: ownBackupSettings },
      };
      Object.assign(config, {
        network: { mode: "sdn" },
        controlPlanes: { count: 1 },
        workers: { wk: { count: 1 } },
        addons,
      });
    });
    await site.succeed("up luna");
    // The volumes are on the first worker, so the second one can leave later.
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 2 } } }));
    await site.succeed("up luna --only");
    await assert.rejects(importOf(site, "luna"), /stack luna already has a state/);
    const file = site.read("Pulumi.luna.yaml");
    rmSync(join(site.folder, ".orrery/lab/state"), { recursive: true });
    const [mark, secrets] = [site.mark(), secretsIn()];

    const kill: FaultRule = { kind: "kill", operation: "read", token: "VmLegacy", times: 1 };
    await assert.rejects(importOf(site, "luna", {}, [kill]), /failed while searching for what exists/);
    await hooksEnded();
    const refused = await site.run("up luna --only");
    assert.match(JSON.stringify(refused.stacks[0]?.failure), /the import of stack luna was interrupted/);
    assert.deepEqual(await importOf(site, "luna"), { stacks: ["luna"], warnings: [assumedDefaults("luna")] });
    assert.deepEqual(events(site, mark), []);
    assert.equal(site.read("Pulumi.luna.yaml"), file);

    // The assumed defaults have another snapshot job, so follow the warning.
    site.edit("shared", ({ releases }) => Object.assign(releases.stable, { defaults: newestDefaults }));
    const { shared, luna } = await site.succeed("preview luna");
    assert.deepEqual(changesOf(shared), []);
    const ofAddons = /^(update Release|create Secret) /;
    assert.deepEqual(
      changesOf(luna).filter((change) => !ofAddons.test(change)),
      [],
    );
    assert.ok(changesOf(luna).includes("update Release luna-cilium"));

    // The first `up` already has the hooks that remove a node in order.
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 1 } } }));
    await site.succeed("up luna");
    const happened = events(site, mark).join("\n");
    assert.match(happened, /node\.drain lunawk02.*vm\.delete vm\/102022/s);
    assert.doesNotMatch(happened, /node\.(configure|reboot)|etcd\.bootstrap|helm\.(install|uninstall)/);
    assert.ok(secrets.length > 0);
    assert.deepEqual(secretsIn(), secrets);
    assert.deepEqual(changesOf((await site.succeed("preview luna --only")).luna), []);
  });

  it("works while etcd has lost its data, and does not let the next up start an empty cluster", async () => {
    rmSync(join(site.folder, ".orrery/lab/state/.pulumi/stacks/orrery/luna.json"));
    site.changeWorld(({ parts }) => delete parts.talos?.machines["vm/102011"]?.etcd);
    const mark = site.mark();
    assert.match((await importOf(site, "luna")).warnings[0], /^Kubernetes does not answer/);
    const { stacks } = await site.run("up luna --only");
    assert.equal(stacks[0]?.failure?.during, "deploying");
    assert.doesNotMatch(events(site, mark).join("\n"), /etcd\.bootstrap|node\.(configure|reboot|reset)/);
  });
});
