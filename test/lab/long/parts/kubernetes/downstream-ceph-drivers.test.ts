import assert from "node:assert/strict";
import { platformConfig } from "../../../../support/platform.ts";
import { sharedValue, testShared } from "../../../../support/site.ts";
import { SiteRig } from "../../../parts/kubernetes/site-rig.ts";

describe("a chart with Ceph's drivers that a downstream cluster gets later", () => {
  const { releases } = sharedValue({});
  const shared = testShared({ releases: { stable: { ...releases.stable, defaults: "v1.5" } } });
  const manifests = [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "notes", namespace: "rook-ceph" } }];
  const cases = ["sveltos", "argocd"].flatMap((platform) => [
    [platform, {}],
    [platform, { manifests }],
  ]);
  for (const [platform, moved] of cases) {
    it(`finds Orrery's drivers and their accounts: ${platform}${moved.manifests ? ", with Rook's manifests" : ""}`, async () => {
      const rig = new SiteRig();
      const deploy = async (more: object) => {
        const media = { id: 1, workers: 1, addons: { "rook-ceph": { chart: { version: "v1.20.7" } }, ...more } };
        const config = platformConfig({ platform, clusters: { media } });
        rig.render(config, shared);
        const { downstream } = await rig.up(config, shared);
        // The rig only applies objects, and Pulumi also deletes those that have left the plan.
        const planned = downstream.platform.map(({ kind, metadata }) => `${kind} ${metadata.name}`);
        const left = ["clusterprofiles.config.projectsveltos.io", "applicationsets.argoproj.io"]
          .flatMap((type) => rig.api.all(type))
          .filter(
            ({ kind, metadata }) => /rook-ceph/.test(metadata.name) && !planned.includes(`${kind} ${metadata.name}`),
          );
        for (const { apiVersion, kind, metadata } of left)
          rig.api.delete(apiVersion, kind, metadata.name, metadata.namespace);
        await rig.pass(700);
        return left.length;
      };
      const kept = () =>
        ["drivers.csi.ceph.io", "serviceaccounts"]
          .flatMap((type) => rig.inside("media").all(type))
          .filter(({ metadata }) => /csi\.ceph\.com$|^(rbd|cephfs)-\w+plugin-sa$/.test(metadata.name))
          .map(({ metadata }) => metadata.uid);
      try {
        await deploy({ "rook-ceph": { chart: { version: "v1.20.7" }, ...moved } });
        const before = kept();
        assert.equal(before.length, 6);
        const chart = { repository: "https://charts.example.net", name: "ceph-csi-drivers", version: "1.0.4" };
        assert.ok((await deploy({ drivers: { chart, ...moved } })) > 0);
        assert.deepEqual(kept(), before);
      } finally {
        rig.git.remove();
      }
    });
  }
});
