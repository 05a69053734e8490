import assert from "node:assert/strict";
import { join } from "node:path";
import type { DownstreamClusterConfig, StackFiles } from "../../../../../src/config/index.ts";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { valueAt } from "../../../../../src/config/schema-tree.ts";
import { dataOwner, dataPassword, itemId } from "../../../../../src/features/backups/operations/data/record.ts";
import { checkCluster } from "../../../../../src/program/plan/plan.ts";

describe("backups of downstream clusters", () => {
  const example = readStackFiles(join(import.meta.dirname, "../../../../../examples/platform"));

  function planned(backup: DownstreamClusterConfig["backup"], change: (files: StackFiles) => unknown = () => {}) {
    const files = structuredClone(example);
    Object.assign(files.clusters.sol?.downstream?.clusters.media ?? {}, { backup });
    change(files);
    const { plan, problems } = checkCluster("sol", files);
    const { clusters = [], addons = {} } = plan?.downstream ?? {};
    const media = clusters.find(({ name }) => name === "media") ?? assert.fail();
    const job = media.services?.filter(({ metadata }) => metadata.name === "etcd-media") ?? [];
    const alerts = JSON.stringify(plan?.addons.find(({ name }) => name === "kube-prometheus-stack")?.values);
    return {
      media,
      job,
      hasAlert: alerts.includes("etcd-media"),
      addons: addons.media?.map(({ name }) => name) ?? [],
      problems,
    };
  }
  const withoutBucket = ({ shared, clusters }: StackFiles) => [delete shared.backup, delete clusters.sol?.backup];

  it("replace no machine", () => {
    const without = planned(undefined, withoutBucket);
    assert.deepEqual([without.job, without.media.backups], [[], undefined]);
    assert.deepEqual(planned({ volumes: ["plex/plex"] }).media.steps, without.media.steps);
  });

  it("leave the cluster as it is without its own setting, and save etcd from the management cluster", () => {
    const { media, job, addons } = planned(undefined);
    const without = planned(undefined, withoutBucket);
    assert.deepEqual([media.backups?.items, media.cluster, addons], [[], without.media.cluster, without.addons]);
    assert.deepEqual(
      job.map(({ kind, metadata }) => `${kind} ${metadata.namespace}`),
      ["ServiceAccount talos-backup", "Role media", "RoleBinding media", "CronJob talos-backup"],
    );
    assert.deepEqual(valueAt(job[1], ["rules", 0, "resourceNames"]), ["media-talosconfig"]);
    assert.match(JSON.stringify(job[3]), /"S3_PREFIX","value":"etcd\/sol\/downstream\/media"/);
    assert.match(JSON.stringify(job[3]), /"FOLDER","value":":s3:backups\/etcd\/sol\/downstream\/media"/);
  });

  it("enable VolSync for the listed volumes, but no job inside the cluster", () => {
    const { media, addons } = planned({ volumes: ["plex/plex"], dataEveryHours: 6 });
    assert.deepEqual(
      [media.backups?.items.map(itemId), media.backups?.schedule],
      [["volume plex/plex"], "37 */6 * * *"],
    );
    assert.deepEqual([addons.includes("volsync"), addons.includes("talos-backup")], [true, false]);
  });

  it("end with backup: false", () => {
    const { media, job, hasAlert } = planned(false);
    assert.deepEqual([media.backups, job, hasAlert], [undefined, [], false]);
    assert.ok(planned(undefined).hasAlert);
  });

  it("report a mistake at the cluster's setting", () => {
    const found = (...args: Parameters<typeof planned>) =>
      planned(...args).problems.map(({ path, message }) => `${path.replace(/.*downstream.clusters./, "")} ${message}`);
    assert.deepEqual(found({ databases: ["shop/orders"] }), ["media.backup.databases needs the add-on cloudnative-pg"]);
    assert.deepEqual(found({}, withoutBucket), [
      "media.backup needs the bucket of the management cluster, which has no backups of data",
    ]);
  });

  it("have their own folder and password", () => {
    const clusters = [["sol"], ["sol", "media"], ["sol", "volume"], ["luna", "media"], ["media"]] as const;
    const folders = clusters.map(([stack, name]) => `${dataOwner(stack, name)}/volume/`);
    for (const folder of folders) assert.equal(folders.filter((other) => other.startsWith(folder)).length, 1);
    assert.equal(new Set(clusters.map(([stack, name]) => dataPassword(`secret of ${stack}`, name))).size, 5);
  });
});
