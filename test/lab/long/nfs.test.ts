/** Deploys the NFS recipes in docs/volumes.md. The lab mounts nothing, and replaces the driver's chart with an empty release. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { projectFolder } from "../../../src/setup/places.js";
import { twoNodeSite } from "../support/common-sites.ts";
import { runInLab } from "../support/lab-command.ts";

const page = readFileSync(join(projectFolder, "docs/volumes.md"), "utf8");
const section = page.slice(page.indexOf("## Mount a NAS with NFS"));
const uploads = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "uploads" },
  spec: { accessModes: ["ReadWriteMany"], storageClassName: "nfs", resources: { requests: { storage: "100Gi" } } },
};
const recipes = [
  ...[...section.matchAll(/^```yaml\n(.*?)^```/gms)].map(([, text]) => parse(text).addons),
  { photos: { after: ["csi-driver-nfs"], manifests: [uploads] } },
];

describe("the recipes for NFS", function () {
  this.timeout(600_000);
  const site = twoNodeSite();
  const objects = () => Object.values(Object.values(site.world().parts.kubernetes.clusters)[0].objects);
  const claims = () =>
    objects()
      .filter(({ kind }) => kind === "PersistentVolumeClaim")
      .map(({ metadata, spec, status }) => {
        const volume = objects().find(
          (each) => each.kind === "PersistentVolume" && each.metadata.name === spec.volumeName,
        );
        return [
          `${metadata.namespace}/${metadata.name}`,
          status?.phase,
          volume?.spec.nfs ?? volume?.spec.csi.volumeAttributes,
        ];
      })
      .sort();
  // biome-ignore lint/suspicious/noTemplateCurlyInString: the driver replaces these names
  const subDir = "${pvc.metadata.namespace}/${pvc.metadata.name}";
  const bound = [
    ["media/library", "Bound", { server: "192.168.1.5", path: "/volume1/media" }],
    ["photos/uploads", "Bound", { server: "192.168.1.5", share: "/volume1/luna", subDir }],
  ];

  before(() => site.deploy("luna"));
  after(() => site.remove());

  it("bind both PVCs to the NAS, in a healthy cluster", async () => {
    site.edit("luna", (config) => Object.assign(config.addons, ...recipes));
    await site.succeed("up luna");
    assert.deepEqual(claims(), bound);
    const { labels } = objects().find(
      ({ kind, metadata }) => kind === "Namespace" && metadata.name === "csi-driver-nfs",
    ).metadata;
    assert.equal(labels["pod-security.kubernetes.io/enforce"], "privileged");
    const { code, stdout } = await runInLab(site.folder, ["status", "luna", "--strict"]);
    assert.equal(code, 0, stdout);
  });

  it("keep the volumes when a node is replaced", async () => {
    await site.replace("luna", "lunawk01");
    assert.deepEqual(claims(), bound);
  });
});
