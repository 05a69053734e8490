import assert from "node:assert/strict";
import { recordOf } from "../../../../src/lab/kubernetes/helm-record.ts";
import { releaseToken } from "../../../../src/lab/kubernetes/release.ts";
import { PartialFailure } from "../../../../src/lab/protocol/provider.ts";
import { openRig, type Rig } from "./rig.ts";

const hubble = { hubble: { enabled: true } };

describe("helm.sh/v3:Release of the lab", () => {
  let rig: Rig;

  beforeEach(async () => {
    rig = await openRig();
  });

  it("installs a chart, waits for its pods in virtual time, and stores the values as often as the provider does", async () => {
    const state = await rig.create(releaseToken, rig.release("cilium", { values: hubble }));
    assert.equal(state.id, "kube-system/cilium");
    assert.deepEqual((state.outputs.status as { status: string; revision: number }).status, "deployed");
    assert.deepEqual(state.outputs.values, hubble);
    assert.deepEqual((state.outputs.__inputs as { values: unknown }).values, hubble);
    assert.ok(rig.world.clock.nowMs >= 65_000, "network first, then the pods that need it");
    assert.equal(rig.kubernetes.cniRunning("luna"), true);
  });

  it("refuses a ServiceMonitor without its CRD, and stores no release", async () => {
    const values = { prometheus: { enabled: true, serviceMonitor: { enabled: true } } };
    await assert.rejects(
      rig.create(releaseToken, rig.release("cilium", { values })),
      /no matches for kind "ServiceMonitor"/,
    );
    await rig.create(releaseToken, rig.release("cilium"));
  });

  it("leaves pods pending without a network, and reports it after the timeout", async () => {
    const created = rig.create(releaseToken, rig.release("metrics-server", { timeout: 60 }));
    await assert.rejects(created, (error: PartialFailure) => {
      assert.ok(error instanceof PartialFailure);
      assert.equal(
        error.message,
        'Helm release "kube-system/metrics-server" was created, but failed to initialize completely. Use Helm CLI to investigate: failed to become available within allocated timeout. Error: Helm Release kube-system/metrics-server: context deadline exceeded',
      );
      assert.equal((error.state.outputs.status as { status: string }).status, "failed");
      return true;
    });
    const pods = rig.kubernetes.list("luna", "pods") ?? [];
    const pending = pods.find(({ metadata }) => metadata.name.startsWith("metrics-server-"));
    assert.deepEqual({ ...(pending?.status as object), conditions: [] }, { phase: "Pending", conditions: [] });
  });

  it("repairs a failed release with an upgrade once the network runs", async () => {
    const inputs = { ...rig.release("metrics-server", { timeout: 60 }) };
    await assert.rejects(rig.create(releaseToken, inputs));
    await rig.create(releaseToken, rig.release("cilium"));
    const outputs = await rig.type(releaseToken).update("kube-system/metrics-server", {}, {}, inputs, rig.context);
    assert.deepEqual(
      { ...(outputs.status as object) },
      {
        appVersion: "3.13.1",
        chart: "metrics-server",
        name: "metrics-server",
        namespace: "kube-system",
        revision: 2,
        status: "deployed",
        version: "3.13.1",
      },
    );
  });

  it("keeps the old values if the new ones are empty, unless they are reset", async () => {
    await rig.create(releaseToken, rig.release("cilium", { values: hubble }));
    const valuesAfter = async (more: object) =>
      (await rig.type(releaseToken).update("", {}, {}, rig.release("cilium", { values: {}, ...more }), rig.context))
        .values;
    assert.deepEqual(await valuesAfter({}), hubble);
    assert.deepEqual(await valuesAfter({ resetValues: true }), {});
  });

  it("does not wait with skipAwait", async () => {
    await rig.create(releaseToken, rig.release("metrics-server", { skipAwait: true }));
    assert.ok(rig.world.clock.nowMs < 10_000);
  });

  it("rejects a name that is in use, until the records of the first release are deleted", async () => {
    await rig.create(releaseToken, rig.release("cilium"));
    await assert.rejects(
      rig.create(releaseToken, rig.release("cilium")),
      /^Error: cannot re-use a name that is still in use$/,
    );
    const records = rig.kubernetes.list("luna", "secrets") ?? [];
    assert.deepEqual(
      records.map(({ metadata }) => [metadata.name, (metadata.labels as Record<string, string>).owner]),
      [["sh.helm.release.v1.cilium.v1", "helm"]],
    );
    for (const record of records) rig.kubernetes.deleteObject("luna", record);
    const state = await rig.create(releaseToken, rig.release("cilium"));
    assert.equal((state.outputs.status as { status: string }).status, "deployed");
  });

  it("removes a release that is marked as uninstalled, and keeps its objects", async () => {
    const { id, outputs } = await rig.create(releaseToken, rig.release("metrics-server", { skipAwait: true }));
    const [record] = rig.kubernetes.list("luna", "secrets") ?? [];
    assert.ok(record);
    const marked = recordOf({ name: "metrics-server", namespace: "kube-system" }, {}, 1, "uninstalled");
    rig.kubernetes.replaceObject("luna", marked, { manager: "Helm", fields: {} });
    await rig.type(releaseToken).delete(id, rig.release("metrics-server"), outputs, rig.context);
    assert.deepEqual(rig.kubernetes.list("luna", "secrets"), []);
    assert.equal(rig.kubernetes.list("luna", "deployments")?.length, 1);
  });

  it("only adopts objects of other tools if configured to", async () => {
    await rig.create("kubernetes:apps/v1:Deployment", {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "metrics-server", namespace: "kube-system", labels: { mine: "true" } },
    });
    const inputs = rig.release("metrics-server", { skipAwait: true });
    await assert.rejects(
      rig.create(releaseToken, inputs),
      /Deployment "metrics-server" in namespace "kube-system" exists and cannot be imported into the current release/,
    );
    assert.deepEqual(rig.kubernetes.list("luna", "secrets"), [], "a failed release is not recorded");
    await rig.create(releaseToken, { ...inputs, takeOwnership: true });
    const [deployment] = rig.kubernetes.list("luna", "deployments") ?? [];
    assert.deepEqual(deployment?.metadata.labels, { mine: "true", "app.kubernetes.io/managed-by": "Helm" });
  });

  it("rejects changes of a release whose installation was interrupted", async () => {
    rig.nodes = [];
    void rig.create(releaseToken, rig.release("cilium", { timeout: 86_400 })).catch(() => undefined);
    await rig.world.clock.sleep(30_000);
    await assert.rejects(
      rig.type(releaseToken).update("kube-system/cilium", {}, {}, rig.release("cilium"), rig.context),
      /another operation \(install\/upgrade\/rollback\) is in progress/,
    );
    rig.nodes = (await openRig()).nodes;
  });

  it("limits the revisions to maxHistory", async () => {
    const inputs = rig.release("cilium", { maxHistory: 2 });
    await rig.create(releaseToken, inputs);
    for (let count = 0; count < 3; count += 1) {
      await rig.type(releaseToken).update("kube-system/cilium", {}, {}, inputs, rig.context);
    }
    const records = rig.kubernetes.list("luna", "secrets") ?? [];
    assert.deepEqual(
      records.map(({ metadata }) => (metadata.labels as Record<string, string>).version),
      ["3", "4"],
    );
  });

  it("requires the namespace", async () => {
    const inputs = rig.release("metrics-server", { namespace: "metrics" });
    await assert.rejects(rig.create(releaseToken, inputs), /create: failed to create: namespaces "metrics" not found/);
  });

  it("does not start pods with a too strict namespace or without their Secret", async () => {
    await rig.create(releaseToken, rig.release("cilium"));
    const namespace = (name: string, level: string) =>
      rig.create("kubernetes:core/v1:Namespace", {
        apiVersion: "v1",
        kind: "Namespace",
        metadata: { name, labels: { "pod-security.kubernetes.io/enforce": level } },
      });
    const values = { existingConfigSecret: "proxmox" };
    await namespace("strict", "restricted");
    await namespace("open", "privileged");
    const inNamespace = (name: string) => rig.release("proxmox-csi", { name, namespace: name, values, timeout: 60 });
    await assert.rejects(rig.create(releaseToken, inNamespace("strict")), /context deadline exceeded/);
    await assert.rejects(rig.create(releaseToken, inNamespace("open")), /context deadline exceeded/);
    await rig.create("kubernetes:core/v1:Secret", {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "proxmox", namespace: "open" },
      stringData: { "config.yaml": "canary" },
    });
    const outputs = await rig.type(releaseToken).update("open/open", {}, {}, inNamespace("open"), rig.context);
    assert.equal((outputs.status as { status: string }).status, "deployed");
    assert.ok(!JSON.stringify(rig.world.state).includes("canary"), "the world keeps no secrets");
  });

  const refused: [string, Record<string, unknown>, string][] = [
    ["a repository", { repositoryOpts: { repo: "https://helm.cilium.io" } }, "the lab does not support it"],
    ["a missing name", { name: undefined }, "is missing"],
    ["a missing archive", { chart: "cilium.tgz" }, 'failed to download "cilium.tgz"'],
    [
      "another file",
      { chart: import.meta.filename },
      `file "${import.meta.filename}" does not appear to be a gzipped archive of a chart`,
    ],
    [
      "a value that the chart does not have",
      { values: { hubbel: {} } },
      'chart cilium has no value "hubbel"; did you mean "hubble"?',
    ],
    ["an unknown property", { timeoutSeconds: 3 }, "unknown key"],
    ["a wrong type", { timeout: "3" }, "must be a number"],
  ];
  for (const [what, wrong, reason] of refused) {
    it(`rejects ${what} before anything changes`, async () => {
      const { failures } = await rig.type(releaseToken).check(rig.release("cilium", wrong));
      assert.equal(failures.length, 1);
      assert.ok(failures[0]?.reason.startsWith(reason), failures[0]?.reason);
    });
  }

  it("sets the provider's default timeout", async () => {
    const release = rig.release("cilium");
    const { inputs } = await rig.type(releaseToken).check(release);
    assert.deepEqual(inputs, { ...release, timeout: 300, version: "1.18.4" });
  });

  it("compares inputs with those in the state, and only replaces for another name or namespace", async () => {
    const type = rig.type(releaseToken);
    const outputs = { __inputs: { name: "a", namespace: "b", values: { x: 1 } } };
    const diff = (news: Record<string, unknown>) => type.diff("b/a", {}, outputs, news, rig.context);
    assert.deepEqual(await diff({ name: "a", namespace: "b", values: { x: 1 } }), { changed: [], replaces: [] });
    assert.deepEqual(await diff({ name: "a", namespace: "b", values: { x: 2 } }), {
      changed: ["values"],
      replaces: [],
    });
    assert.deepEqual(await diff({ name: "a", namespace: "c", values: { x: 1 } }), {
      changed: ["namespace"],
      replaces: ["namespace"],
    });
  });

  it("has a change if a refresh has found another version or value, but not for an added value", () => {
    const inputs = { name: "a", namespace: "b", version: "1.0.0", values: { x: 1 } };
    const changed = (found: object) =>
      rig.type(releaseToken).diff("b/a", inputs, { ...inputs, ...found, __inputs: inputs }, inputs, rig.context)
        .changed;
    assert.deepEqual(changed({ version: "2.0.0", values: { x: 2 } }), ["version", "values"]);
    assert.deepEqual(changed({ values: { x: 1, y: 2 } }), []);
  });

  it("deletes the pods, and keeps the definitions", async () => {
    const state = await rig.create(releaseToken, rig.release("cilium"));
    await rig.type(releaseToken).delete(state.id, rig.release("cilium"), state.outputs, rig.context);
    assert.equal(rig.kubernetes.cniRunning("luna"), false);
    assert.deepEqual(rig.kubernetes.list("luna", "daemonsets"), []);
    assert.deepEqual(rig.kubernetes.list("luna", "secrets"), []);
    assert.deepEqual(rig.kubernetes.list("luna", "ciliumloadbalancerippools.cilium.io"), []);
  });

  it("fails with the provider's message if the API has no quorum", async () => {
    const state = await rig.create(releaseToken, rig.release("cilium"));
    rig.quorum = false;
    const type = rig.type(releaseToken);
    await assert.rejects(
      rig.create(releaseToken, rig.release("metrics-server")),
      /^Error: can't create Helm Release with unreachable cluster: /,
    );
    await assert.rejects(
      type.update(state.id, {}, {}, rig.release("cilium"), rig.context),
      /^Error: can't update Helm Release with unreachable cluster: /,
    );
    await assert.rejects(
      type.delete(state.id, rig.release("cilium"), state.outputs, rig.context),
      /^Error: can't delete Helm Release with unreachable cluster\. Reason: "/,
    );
    const { failures } = await type.check(rig.release("cilium"));
    assert.deepEqual(failures, [], "a preview without changes needs no API");
  });
});
