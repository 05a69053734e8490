import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
// With this module, the SDK constructs the objects in the outputs of a group.
import "@pulumi/kubernetes/core/v1/index.js";
import { Release } from "@pulumi/kubernetes/helm/v3/release.js";
import { ConfigGroup } from "@pulumi/kubernetes/yaml/v2/configGroup.js";
import { secret } from "@pulumi/pulumi";
import { packChart } from "../../../src/addons/charts/archive.ts";
import { chartSources } from "../../../src/lab/kubernetes/charts.ts";
import { types } from "../../../src/model/resource-types.ts";
import { Cluster, Network, PlatformAddons, TalosCluster, TalosImage } from "../../../src/program/public.ts";
import { byHand } from "../support/by-hand.ts";
import { ProgramSite } from "../support/program-site.ts";

describe("the data in a component and in a Helm release of the user's own program", () => {
  const site = new ProgramSite();
  const settings = { id: 102, release: "stable", network: { mode: "vlan" }, controlPlanes: { count: 1 }, workers: {} };
  const chart = join(site.folder, "shop.tgz");
  const claim = (name: string, more = {}) => ({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name, namespace: "default", annotations: { "pulumi.com/skipAwait": "true" } },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } }, volumeName: name, ...more },
  });
  const set = {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: "{{ .Values.database }}" },
    spec: {
      ...{ serviceName: "database", replicas: 0, selector: { matchLabels: { app: "database" } } },
      template: { metadata: { labels: { app: "database" } }, spec: { containers: [{ name: "a", image: "a" }] } },
      volumeClaimTemplates: [{ metadata: { name: "disk" }, spec: claim("disk").spec }],
    },
  };
  // Helm adopts an object with these marks.
  const shared = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      ...{ name: "shared", namespace: "default", labels: { "app.kubernetes.io/managed-by": "Helm" } },
      annotations: { "meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": "default" },
    },
  };
  const program =
    ({ group = "files", objs = [claim("files")], opts = {}, values = {}, protect = false, added = "" } = {}) =>
    () => {
      const compose = (plan) => {
        const [image, network] = [new TalosImage(plan.name, { plan }), new Network(plan.name, { plan })];
        const cluster = new TalosCluster(plan.name, { plan, image, network });
        const platform = new PlatformAddons(plan.name, { plan, cluster });
        const provider = platform.kubernetes;
        if (group) new ConfigGroup(group, { objs }, { provider, dependsOn: platform, ...opts });
        if (added) new ConfigGroup(added, { objs: [claim(added)] }, { provider });
        const all = { claim: "data", database: "postgres", password: secret("hunter2"), ...values };
        new Release("shop", { name: "shop", namespace: "default", chart, values: all, skipAwait: true }, { provider });
      };
      new Cluster("luna", { ...settings, protect }, { folder: site.work, compose });
    };
  const claims = () =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {})
      .flatMap(({ objects }) => Object.values(objects))
      .flatMap(({ kind, metadata }) => (kind === "PersistentVolumeClaim" ? metadata.name : []))
      .sort();
  const first = [claim("files"), claim("empty")];
  const lost =
    /cannot delete PersistentVolumeClaim default\/files: 1 claim would lose its volume: default\/files; revert/;

  before(async () => {
    // The lab only installs charts with the name and the version of a published one.
    const { name, version } = chartSources().find((each) => each.name === "reloader").chart;
    const files = {
      "values.yaml": "{}",
      "templates/claim.yaml": JSON.stringify(claim("{{ .Values.claim }}")),
      "templates/set.yaml": JSON.stringify(set),
      "templates/shared.yaml": `{{ if .Values.shared }}\n${JSON.stringify(shared)}\n{{ end }}`,
    };
    writeFileSync(chart, packChart(name, version, files));
    await site.deploy("shared");
    assert.equal(await site.pulumi("up", program({ objs: first })), "");
    await byHand(site, "luna", ({ api }) => {
      for (const name of ["files", "data"]) {
        const spec = { claimRef: { name, namespace: "default" }, nfs: { server: "nas", path: `/${name}` } };
        const volume = { apiVersion: "v1", kind: "PersistentVolume", metadata: { name }, spec };
        api.apply(volume);
        for (const object of [volume, claim(name)]) api.setStatus(api.live(object), { phase: "Bound" });
      }
    });
  });
  after(() => site.remove());

  it("is kept by a destroy that is refused", async () => {
    const guarded = program({ objs: first, protect: true });
    assert.match(await site.pulumi("destroy", guarded), /protect/);
    assert.deepEqual(claims(), ["data", "empty", "files"]);
    // After the hook of the deletion guard, the engine would still delete the children of a component.
    assert.match(await site.pulumi("destroy", guarded, { continueOnError: true }), /protect/);
    assert.deepEqual(claims(), ["data", "empty", "files"]);
  });

  it("does not stop harmless changes", async () => {
    const warnings: string[] = [];
    const onOutput = (text: string) => warnings.push(...(text.match(/warning: .*/g) ?? []));
    for (const verb of ["preview", "up"] as const)
      assert.equal(await site.pulumi(verb, program({ values: { color: "blue" } }), { onOutput }), "");
    assert.deepEqual(warnings, []);
    assert.deepEqual(claims(), ["data", "files"]);
  });

  it("keeps an object that the chart drops while the component has it too", async () => {
    const objs = [claim("files"), shared];
    const has = () => JSON.stringify(site.world().parts.kubernetes?.clusters).includes('"name":"shared"');
    for (const values of [{ color: "blue" }, { shared: true }, {}])
      assert.equal(await site.pulumi("up", program({ objs, values })), "");
    assert.ok(has());
    assert.equal(await site.pulumi("up", program()), "");
    assert.ok(!has());
  });

  it("does not stop a refresh, or an update that skips a new component", async () => {
    assert.equal(await site.pulumi("refresh", program(), { runProgram: true }), "");
    const { urn } = site.resources().find(({ type }) => type === types.deletionGuard);
    assert.equal(await site.pulumi("up", program({ added: "news" }), { target: [urn] }), "");
    assert.deepEqual(claims(), ["data", "files"]);
  });

  it("is kept if the component drops or replaces it, or is removed", async () => {
    assert.match(await site.pulumi("up", program({ objs: [] })), lost);
    assert.match(await site.pulumi("up", program({ objs: [claim("files", { storageClassName: "fast" })] })), lost);
    assert.match(await site.pulumi("up", program({ group: "" })), lost);
    assert.deepEqual(claims(), ["data", "files"]);
  });

  it("is not left behind by an upgrade that renames a StatefulSet", async () => {
    const ofSet = claim("disk-postgres-0");
    await byHand(site, "luna", ({ api }) => {
      api.apply(ofSet);
      api.setStatus(api.live(ofSet), { phase: "Bound" });
    });
    const errors = await site.pulumi("up", program({ values: { database: "postgresql" } }));
    assert.match(
      errors,
      /no pod uses the PVC default\/disk-postgres-0, .*release\/shop\/persistentvolumeclaim\/disk-postgres-0/,
    );
    await byHand(site, "luna", ({ api }) => api.deleteObject(ofSet));
  });

  it("is kept if an upgrade renames its PVC, until the PVC is annotated", async () => {
    const renamed = program({ values: { claim: "other" } });
    const errors = await site.pulumi("up", renamed);
    assert.match(errors, /the upgrade of Helm release shop deletes PersistentVolumeClaim default\/data: 1 claim/);
    assert.deepEqual(claims(), ["data", "files"]);
    assert.match(errors, /kubectl annotate persistentvolumeclaim data .*helm.sh\/resource-policy=keep/);
    await byHand(site, "luna", ({ api }) => {
      api.live(claim("data")).metadata.annotations["helm.sh/resource-policy"] = "keep";
    });
    assert.equal(await site.pulumi("up", renamed), "");
    assert.deepEqual(claims(), ["data", "files", "other"]);
  });

  it("is kept if the component is renamed, and does not stop a destroy, even of an edited program", async () => {
    assert.equal(await site.pulumi("up", program({ group: "store", opts: { aliases: [{ name: "files" }] } })), "");
    assert.match(await site.pulumi("up", program({ group: "depot" })), /default\/files: .* already has it/);
    assert.deepEqual(claims(), ["data", "files"]);
    assert.equal(await site.pulumi("destroy", program({ group: "depot", added: "news" })), "");
    assert.equal(site.vmCount(), 0);
  });
});
