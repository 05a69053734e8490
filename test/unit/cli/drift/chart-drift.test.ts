import assert from "node:assert/strict";
import { findingOf } from "../../../../src/cli/run/chart-drift.ts";
import { restoreStepOf } from "../../../../src/features/backups/cli/data-drift.ts";
import { driftOfRelease } from "../../../../src/operations/addons/chart-drift.ts";
import { fakeKubectl, fileOf } from "../../../support/kubectl.ts";

describe("drift of charts", () => {
  const kubectl = fakeKubectl();
  const place = { kubeconfig: "any", name: "shop", namespace: "shop" };
  const manifest = JSON.stringify({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: "key" },
    stringData: { key: "canary-canary" },
  });

  it("is unknown if a request fails", async () => {
    kubectl.respond = () => new Error("error: the server is down");
    await assert.rejects(driftOfRelease(place, manifest), /the server is down/);
  });

  it("has no secret in the error of a repair", async () => {
    kubectl.respond = () => "";
    const [missing = assert.fail()] = (await driftOfRelease(place, manifest)).drifted;
    kubectl.respond = () => new Error("denied: canary-canary");
    await assert.rejects(missing.restore(), { message: "cannot restore the Secret shop/key: denied: [secret]" });
  });

  it("omits what an operator has rewritten, and is unknown if the dry run fails", async () => {
    const spec = { interval: "60s", paused: false };
    const wanted = { apiVersion: "example.net/v1", kind: "Widget", metadata: { name: "a", namespace: "shop" }, spec };
    const editedBy = async (manager: string, dryRun: string | Error = JSON.stringify(wanted)) => {
      const managedFields = [{ manager, fieldsV1: { "f:spec": { "f:interval": {} } } }];
      const live = { ...wanted, metadata: { ...wanted.metadata, managedFields }, spec: { interval: "1m0s" } };
      kubectl.respond = (command) => (command.startsWith("get ") ? JSON.stringify(live) : dryRun);
      const { drifted, unchecked } = await driftOfRelease(place, JSON.stringify(wanted));
      return [drifted.map(({ difference }) => difference), unchecked.length];
    };
    assert.deepEqual(await editedBy("rook"), [[], 0]);
    assert.deepEqual(await editedBy("kubectl-edit"), [["differs in spec.interval"], 0]);
    assert.deepEqual(await editedBy("kubectl-edit", new Error("Error from server: failed calling webhook")), [[], 1]);
  });

  const metadata = { name: "a", namespace: "shop" };
  const site = { cluster: "luna", isPaused: false };
  const withBackups = (items) => ({ ...site, restoreStep: (data) => restoreStepOf(data, site.cluster, items) });

  /** @param edits replace fields of the chart's object in the cluster. Without them, the object is missing */
  async function driftOf(type: string, content: object, edits?: object, other: Record<string, string | Error> = {}) {
    const [apiVersion, kind] = type.split(" ");
    const wanted = { apiVersion, kind, metadata, ...content };
    const answers = { "get --filename": edits ? JSON.stringify({ ...wanted, ...edits }) : "", ...other };
    kubectl.respond = (command, args) =>
      Object.entries(answers).find(([start]) => command.startsWith(start))?.[1] ??
      (command.startsWith("get ") ? '{"items":[]}' : fileOf("--filename", args).replace("---\n", ""));
    return (await driftOfRelease(place, JSON.stringify(wanted))).drifted[0];
  }

  const spec = (fields: object): object => ({ spec: fields });
  const database = "postgresql.cnpg.io/v1 Cluster";
  const policy = (persistentVolumeReclaimPolicy: string): object => spec({ persistentVolumeReclaimPolicy });
  for (const [type, content, edits, isRestored] of [
    ["apps/v1 StatefulSet", spec({ replicas: 1 }), spec({ replicas: 3 }), false],
    ["apps/v1 StatefulSet", spec({ replicas: 1 }), spec({ replicas: 0 }), true],
    ["apps/v1 Deployment", spec({ replicas: 1 }), spec({ replicas: 3 }), true],
    ["v1 Secret", { data: { key: "b2xk" } }, { data: { key: "bmV3" } }, false],
    ["v1 Secret", { data: { key: "b2xk" } }, { data: {} }, true],
    ["v1 PersistentVolume", policy("Delete"), { ...policy("Retain"), metadata: { name: "a" } }, false],
    [database, spec({ instances: 1, storage: {} }), spec({ instances: 3, storage: {} }), false],
    ["ceph.rook.io/v1 CephBlockPool", spec({ replicated: { size: 1 } }), spec({ replicated: { size: 3 } }), false],
  ] as const) {
    it(`is ${isRestored ? "reverted" : "only reported"} for a ${type} with ${JSON.stringify(edits)}`, async () => {
      const { object, text } = findingOf((await driftOf(type, content, edits)) ?? assert.fail(), site);
      assert.deepEqual([object !== undefined, !text.includes("revert the edit yourself")], [isRestored, isRestored]);
    });
  }

  it("is only reported for an immutable field, and while Flux is suspended", async () => {
    const service = ["v1 Service", spec({ clusterIP: "None" }), spec({ clusterIP: "10.0.0.1" })] as const;
    const replace = new Error('The Service "a" is invalid: spec.clusterIP: field is immutable');
    assert.match(`${(await driftOf(...service, { replace }))?.obstacle}`, /^Kubernetes refuses/);
    const edited = (await driftOf(...service)) ?? assert.fail();
    assert.equal(findingOf(edited, { ...site, isPaused: true }).object, undefined);
  });

  it("brings no volume back empty that has backups", async () => {
    const claim = (await driftOf("v1 PersistentVolumeClaim", {})) ?? assert.fail();
    const item = { kind: "volume", ...metadata } as const;
    const { object, text } = findingOf(claim, withBackups([item]));
    assert.equal(object, undefined);
    assert.match(text, /restore luna --volume shop\/a --at latest/);
    assert.match(findingOf(claim, withBackups([{ ...item, startEmpty: true }])).text, /comes back empty$/);
  });

  it("brings no volume back empty whose PV has survived", async () => {
    const found = async (persistentVolumeReclaimPolicy, claim = {}, items = []) => {
      const claimRef = { ...metadata, uid: "1", ...claim };
      const volumes = [{ metadata: { name: "pv1" }, spec: { persistentVolumeReclaimPolicy, claimRef } }];
      const answers = { "get persistentvolumes": JSON.stringify({ items: volumes }) };
      return findingOf(await driftOf("v1 PersistentVolumeClaim", {}, undefined, answers), withBackups(items));
    };
    for (const items of [[], [{ kind: "volume", ...metadata }]]) {
      const { object, text } = await found("Retain", {}, items);
      assert.equal(object, undefined);
      const patch = JSON.parse(/luna kubectl patch pv pv1 --type merge --patch '(.*)'/.exec(text)[1]);
      const rebound = await found("Retain", patch.spec.claimRef, items);
      assert.ok(rebound.object);
      assert.match(rebound.text, /comes back with the PV pv1$/);
    }
    for (const args of [["Delete"], ["Retain", { name: "b" }], ["Retain", { namespace: "other" }]])
      assert.match((await found(...args)).text, /comes back empty$/);
    const down = { "get persistentvolumes": new Error("error: the server is down") };
    await assert.rejects(driftOf("v1 PersistentVolumeClaim", {}, undefined, down), /the server is down/);
  });

  it("keeps the values of a controller while it restores others", async () => {
    const managedFields = [{ manager: "rotator", fieldsV1: { "f:data": { "f:tls.key": {} } } }];
    const edits = { metadata: { ...metadata, managedFields }, data: { "tls.key": "bmV3" } };
    const found = await driftOf("v1 Secret", { data: { "tls.key": "b2xk", user: "b2xk" } }, edits);
    let written = "";
    kubectl.respond = (_, args) => {
      written = fileOf("--filename", args);
      return "";
    };
    await found?.restore();
    assert.equal(found?.difference, "differs in data.user");
    assert.deepEqual(JSON.parse(written).data, { "tls.key": "bmV3", user: "b2xk" });
  });

  it("omits idle workloads, restored databases, objects of another chart, and those of a removed API", async () => {
    const scaler = {
      metadata: { ...metadata, ownerReferences: [{ kind: "ScaledObject" }] },
      spec: { scaleTargetRef: { kind: "Deployment", name: "a" } },
    };
    const scalers = { "get horizontalpodautoscalers": JSON.stringify({ items: [scaler] }) };
    assert.ok(!(await driftOf("apps/v1 Deployment", spec({ replicas: 1 }), spec({ replicas: 0 }), scalers)));
    assert.ok(!(await driftOf(database, spec({ bootstrap: { initdb: { owner: "a" } } }), spec({ bootstrap: {} }))));
    const taken = { metadata: { ...metadata, annotations: { "meta.helm.sh/release-name": "other" } }, data: {} };
    assert.ok(!(await driftOf("v1 ConfigMap", { data: { a: "1" } }, taken)));
    const widget = (found: string) => driftOf("example.net/v1beta1 Widget", {}, undefined, { "get widget": found });
    assert.deepEqual([await widget("{}"), (await widget(""))?.difference], [undefined, "is missing"]);
  });
});
