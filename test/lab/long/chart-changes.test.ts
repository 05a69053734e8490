import assert from "node:assert/strict";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { World } from "../../../src/lab/world/world.ts";
import { caseFolder } from "../../unit/program/plan/cases.ts";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

describe("values with which a chart drops its claim", () => {
  const site = new TestSite([]);
  after(() => site.remove());

  function configure(claim: string, minio: object, allowDataLoss: string[] = []): void {
    const addons = {
      openebs: { settings: { defaultClass: true } },
      // The lab only has a stand-in for this chart.
      minio: { settings: { servers: 1 }, values: minio },
      local: { chart: { path: "./charts/local" }, values: { claim } },
      same: { chart: { path: "./charts/local" }, values: { claim: "same", list: [], map: {}, none: null } },
    };
    site.edit("x", (config) => Object.assign(config, { workers: {}, addons, allowDataLoss }));
  }

  function claimIn(state: ReturnType<typeof site.world>, namespace: string, name: string) {
    const [cluster = assert.fail()] = Object.values(state.parts.kubernetes?.clusters ?? {});
    return new ClusterApi(new World(state, () => undefined), cluster).get(
      "v1",
      "PersistentVolumeClaim",
      name,
      namespace,
    );
  }

  before(async () => {
    cpSync(caseFolder("private-charts"), site.folder, { recursive: true });
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "{{ .Values.claim }}" }, spec };
    writeFileSync(join(site.folder, "charts/local/templates/claim.yaml"), JSON.stringify(claim));
    configure("local", {});
    await site.succeed("up x");
    await site.pass(90);
    // No pod uses this claim.
    site.changeWorld((state) => Object.assign(claimIn(state, "local", "local"), { status: { phase: "Bound" } }));
  });

  it("are refused before the first change", async () => {
    configure("other", { mode: "distributed" });
    await assert.rejects(site.succeed("up x --only"), /allowDataLoss: \[local\/persistentvolumeclaim\/local\]/);
    assert.ok(claimIn(site.world(), "local", "local"));
  });

  it("delete the claim that the stack file names, and keep that of a chart that was not rendered", async () => {
    configure("other", { mode: "distributed" }, ["local/persistentvolumeclaim/local"]);
    const { x } = await site.succeed("up x --only");
    assert.deepEqual(
      x.charts.map(({ addon, objects }) => `${addon}: ${objects.map(({ action, name }) => `${action} ${name}`)}`),
      ["local: create other,delete local"],
    );
    assert.equal(claimIn(site.world(), "local", "local"), undefined);
    assert.equal(claimIn(site.world(), "minio", "minio")?.status.phase, "Bound");
  });

  it("are refused in a plain `pulumi up` with a target", async () => {
    site.changeWorld((state) => Object.assign(claimIn(state, "local", "other"), { status: { phase: "Bound" } }));
    configure("third", { mode: "distributed" });
    const errors = await withPulumi(site, "x", (stack, options) => stack.up({ ...options, target: ["**::x-local"] }));
    assert.match(errors.join(), /deletes PersistentVolumeClaim local\/other/);
    assert.equal(claimIn(site.world(), "local", "third"), undefined);
  });
});

describe("a chart that renames its StatefulSet", () => {
  const site = new TestSite([]);
  after(() => site.remove());
  const deploy = (values: object, allowDataLoss: string[] = []) => {
    const addons = {
      openebs: { settings: { defaultClass: true } },
      shop: { chart: { path: "./charts/local" }, values },
    };
    site.edit("x", (config) => Object.assign(config, { workers: {}, addons, allowDataLoss }));
    return site.succeed("up x");
  };
  const claims = () =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {})
      .flatMap(({ objects }) => Object.values(objects))
      .flatMap(({ kind, metadata }) => (kind === "PersistentVolumeClaim" ? metadata.name : []))
      .sort();

  before(async () => {
    cpSync(caseFolder("private-charts"), site.folder, { recursive: true });
    const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    const labels = { app: "db" };
    const containers = [{ name: "db", image: "db:1", volumeMounts: [{ name: "data", mountPath: "/data" }] }];
    const spec = {
      replicas: "REPLICAS",
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers } },
      volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
    };
    const set = { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: "{{ .Values.name }}" }, spec };
    const text = JSON.stringify(set).replace('"REPLICAS"', "{{ .Values.replicas }}");
    writeFileSync(join(site.folder, "charts/local/templates/database.yaml"), text);
    await deploy({ name: "db", replicas: 1 });
    await site.pass(90);
  });

  it("can scale it down", async () => {
    assert.doesNotMatch(String((await deploy({ name: "db", replicas: 0 })).x?.warnings), /PVC/);
  });

  it("is refused before it starts empty, until the stack file names the PVC", async () => {
    const entry = "shop/persistentvolumeclaim/data-db-0";
    await assert.rejects(
      deploy({ name: "primary", replicas: 1 }),
      new RegExp(`no pod uses the PVC shop/data-db-0.*${entry}`),
    );
    assert.deepEqual(claims(), ["data-db-0"]);
    await deploy({ name: "primary", replicas: 1 }, [entry]);
    await site.pass(90);
    assert.deepEqual(claims(), ["data-db-0", "data-primary-0"]);
  });
});
