import assert from "node:assert/strict";
import { settingAt } from "../../../machines/config/patches/stack-patches.ts";
import { deployAddonsForSuite, platformCluster } from "./support/platform.ts";
import { startPod, untilReady } from "./support/pods.ts";

const cluster = await platformCluster();

describe("MinIO on real Talos", () => {
  const addons = {
    minio: { settings: { servers: 1, driveGiB: 1, buckets: [{ name: "photos", versioning: true }] } },
    openebs: { settings: { defaultClass: true } },
  };
  deployAddonsForSuite(cluster, addons, {});

  it("keeps the versions of an object in MinIO's bucket after a restart", async () => {
    const values = cluster.plan.addons.find(({ name }) => name === "minio")?.values;
    const container = {
      image: `${settingAt(values, "mcImage.repository")}:${settingAt(values, "mcImage.tag")}`,
      envFrom: [{ secretRef: { name: "minio-root" } }],
      env: [
        { name: "MC_HOST_store", value: "http://$(rootUser):$(rootPassword)@minio:9000" },
        { name: "MC_CONFIG_DIR", value: "/tmp/mc" },
      ],
    };
    const shell = await startPod(cluster, { metadata: { name: "client", namespace: "minio" }, container });
    for (const day of ["monday", "tuesday"]) await shell(`echo ${day} >/tmp/day && mc cp /tmp/day store/photos/day`);
    const servers = ["--namespace=minio", "pods", "--selector=app=minio"];
    await cluster.kubectl("delete", ...servers);
    await untilReady(cluster, ...servers);
    assert.equal((await shell("mc cat store/photos/day")).trim(), "tuesday");
    await shell("mc undo store/photos/day");
    assert.equal((await shell("mc cat store/photos/day")).trim(), "monday");
  });
});
