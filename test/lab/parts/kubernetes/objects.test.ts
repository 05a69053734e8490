import assert from "node:assert/strict";
import { releaseToken } from "../../../../src/lab/kubernetes/release.ts";
import { unwrap } from "../../../../src/lab/protocol/properties.ts";
import { isSetByOtherTool } from "../../../../src/model/field-managers.ts";
import { openRig, type Rig } from "./rig.ts";

const pool = {
  apiVersion: "cilium.io/v2",
  kind: "CiliumLoadBalancerIPPool",
  metadata: { name: "default" },
  spec: { blocks: [{ cidr: "10.102.27.0/24" }] },
};
const poolToken = "kubernetes:cilium.io/v2:CiliumLoadBalancerIPPool";
const namespaceToken = "kubernetes:core/v1:Namespace";
const secretToken = "kubernetes:core/v1:Secret";

function namespace(name: string) {
  return { apiVersion: "v1", kind: "Namespace", metadata: { name } };
}

describe("objects of the lab's Kubernetes", () => {
  let rig: Rig;

  beforeEach(async () => {
    rig = await openRig();
  });

  it("rejects a custom resource without its definition, after the provider's five retries", async () => {
    await assert.rejects(
      rig.create(poolToken, pool),
      /^Error: no matches for kind "CiliumLoadBalancerIPPool" in version "cilium\.io\/v2"$/,
    );
    assert.equal(rig.world.clock.nowMs, 31_000);
  });

  it("accepts it once the operator with the definition runs", async () => {
    await rig.create(releaseToken, rig.release("cilium", { skipAwait: true }));
    assert.equal(rig.kubernetes.list("luna", "ciliumloadbalancerippools"), undefined);
    await rig.world.clock.sleep(60_000);
    const state = await rig.create(poolToken, pool);
    assert.equal(state.id, "default");
    assert.deepEqual(
      rig.kubernetes.list("luna", "ciliumloadbalancerippools.cilium.io")?.map(({ spec }) => spec),
      [pool.spec],
    );
  });

  it("requires the version in a definition", async () => {
    await rig.create(releaseToken, rig.release("cilium"));
    await assert.rejects(
      rig.create("kubernetes:cilium.io/v1:CiliumLoadBalancerIPPool", { ...pool, apiVersion: "cilium.io/v1" }),
      /no matches for kind "CiliumLoadBalancerIPPool" in version "cilium\.io\/v1"/,
    );
  });

  it("rejects types without a group and list types, and still deletes their objects", async () => {
    const map = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a", namespace: "default" } };
    const withoutGroup = "kubernetes:v1:ConfigMap";
    await assert.rejects(rig.create(withoutGroup, map), {
      message: 'apiVersion does not have both a group and a version: "v1"',
    });
    await assert.rejects(rig.create("kubernetes:core/v1:ConfigMapList", { apiVersion: "v1", kind: "ConfigMapList" }), {
      message:
        "list resources exist for compatibility with YAML manifests and Helm charts, and cannot be created directly. Use the underlying resource type instead",
    });
    const { outputs } = await rig.create("kubernetes:core/v1:ConfigMap", map);
    await rig.type(withoutGroup).delete("default/a", map, outputs, rig.context);
  });

  it("adopts an existing object", async () => {
    await rig.create(namespaceToken, namespace("a"));
    assert.equal((await rig.create(namespaceToken, namespace("a"))).id, "a");
  });

  it("rejects invalid names and namespaces", async () => {
    await assert.rejects(
      rig.create(namespaceToken, namespace("Big")),
      /Namespace "Big" is invalid: metadata\.name: Invalid value: "Big"/,
    );
    const lost = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a", namespace: "lost" } };
    await assert.rejects(rig.create("kubernetes:core/v1:ConfigMap", lost), /namespaces "lost" not found/);
    const placed = { ...namespace("a"), metadata: { name: "a", namespace: "b" } };
    await assert.rejects(rig.create(namespaceToken, placed), /metadata\.namespace: Forbidden/);
  });

  it("validates labels without the API", async () => {
    const wrong = { ...namespace("a"), metadata: { name: "a", labels: { on: true } } };
    const { failures } = await rig.type(namespaceToken).check(wrong);
    assert.deepEqual(failures, [{ property: "metadata.labels.on", reason: "must be text" }]);
  });

  it("stores digests of secret data, and returns the data encoded", async () => {
    const inputs = {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "token", namespace: "default" },
      stringData: { token: "canary" },
    };
    const state = await rig.create(secretToken, inputs);
    const { properties, secretKeys } = unwrap(state.outputs);
    assert.deepEqual(properties.data, { token: Buffer.from("canary").toString("base64") });
    assert.deepEqual([...secretKeys].sort(), ["__inputs", "data", "stringData"]);
    const world = JSON.stringify(rig.world.state);
    assert.ok(!world.includes("canary") && !world.includes(Buffer.from("canary").toString("base64")));
  });

  it("updates changed secrets in place", async () => {
    const olds = { apiVersion: "v1", kind: "Secret", metadata: { name: "a" }, stringData: { token: "1" } };
    const news = { ...olds, stringData: { token: "2" } };
    assert.deepEqual(await rig.type(secretToken).diff("default/a", olds, {}, news, rig.context), {
      changed: ["stringData"],
      replaces: [],
      deleteBeforeReplace: false,
    });
  });

  it("replaces an object for another name, and updates labels in place", async () => {
    const type = rig.type(namespaceToken);
    const labelled = { ...namespace("a"), metadata: { name: "a", labels: { x: "y" } } };
    assert.deepEqual(await type.diff("a", namespace("a"), {}, labelled, rig.context), {
      changed: ["metadata"],
      replaces: [],
      deleteBeforeReplace: false,
    });
    const other = await type.diff("a", namespace("a"), {}, namespace("b"), rig.context);
    assert.deepEqual(other.replaces, ["metadata"]);
  });

  it("reads existing objects, and removes deleted ones with everything in a deleted namespace", async () => {
    const made = await rig.create(namespaceToken, namespace("a"));
    const map = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "m", namespace: "a" } };
    const inner = await rig.create("kubernetes:core/v1:ConfigMap", map);
    const read = () => rig.type("kubernetes:core/v1:ConfigMap").read(inner.id, map, inner.outputs, rig.context);
    assert.equal((await read())?.id, "a/m");
    await rig.type(namespaceToken).delete(made.id, namespace("a"), made.outputs, rig.context);
    assert.equal(await read(), undefined);
  });

  it("reads edited fields back into the inputs, and ignores added ones", async () => {
    await rig.create(namespaceToken, namespace("a"));
    const map = {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "m", namespace: "a" },
      data: { a: "1", b: "2" },
    };
    const type = rig.type("kubernetes:core/v1:ConfigMap");
    const made = await rig.create("kubernetes:core/v1:ConfigMap", map);
    assert.deepEqual((await type.read(made.id, map, made.outputs, rig.context)).inputs, map);
    rig.kubernetes.api("luna").apply({ ...map, data: { a: "edited", c: "added" } });
    const { inputs, outputs } = await type.read(made.id, map, made.outputs, rig.context);
    assert.deepEqual([inputs.data, outputs.__inputs.data], [{ a: "edited" }, { a: "edited" }]);
    assert.deepEqual(type.diff(made.id, inputs, outputs, map, rig.context).changed, ["data"]);
    const again = await type.read(made.id, inputs, outputs, rig.context);
    assert.ok(isSetByOtherTool(again.outputs, ["data", "a"]));
    assert.ok(!isSetByOtherTool(await type.update(made.id, inputs, outputs, map, rig.context), ["data", "a"]));
  });

  for (const name of ["openbao-unseal", "login"]) {
    it(`reads the Secret ${name} back into the inputs`, async () => {
      await rig.create(namespaceToken, namespace("a"));
      const secret = {
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name, namespace: "a" },
        stringData: { key: "old" },
      };
      const made = await rig.create(secretToken, secret);
      const read = async () => (await rig.type(secretToken).read(made.id, secret, made.outputs, rig.context)).inputs;
      assert.deepEqual(await read(), secret);
      rig.kubernetes.api("luna").apply({ ...secret, stringData: { key: "new" } });
      assert.match((await read()).stringData.key, name === "login" ? /^sha256:/ : /^new$/);
    });
  }

  it("accepts a namespace that is being deleted, rejects new objects in it, and still deletes it", async () => {
    await rig.create(namespaceToken, namespace("a"));
    rig.kubernetes.api("luna").delete("v1", "Namespace", "a");
    assert.equal((await rig.create(namespaceToken, namespace("a"))).id, "a");
    const map = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "m", namespace: "a" } };
    await assert.rejects(rig.create("kubernetes:core/v1:ConfigMap", map), {
      message:
        'configmaps "m" is forbidden: unable to create new content in namespace a because it is being terminated',
    });
    await rig.world.clock.sleep(10_000);
    await assert.rejects(rig.create("kubernetes:core/v1:ConfigMap", map), { message: 'namespaces "a" not found' });
  });

  it("reports an unavailable cluster with the provider's message", async () => {
    const state = await rig.create(namespaceToken, namespace("a"));
    rig.quorum = false;
    const type = rig.type(namespaceToken);
    await assert.rejects(
      rig.create(namespaceToken, namespace("b")),
      /^Error: configured Kubernetes cluster is unreachable: unable to load schema/,
    );
    await assert.rejects(type.delete("a", namespace("a"), state.outputs, rig.context), /PULUMI_K8S_DELETE_UNREACHABLE/);
    await assert.rejects(type.read("a", namespace("a"), state.outputs, rig.context), /PULUMI_K8S_DELETE_UNREACHABLE/);
  });

  it("rejects the certificate of another cluster", async () => {
    const unknownAddon = await openRig({ kubeconfig: "apiVersion: v1\nkind: Config\n" });
    await assert.rejects(unknownAddon.create(namespaceToken, namespace("a")), /failed to parse kubeconfig data/);
  });

  it("requires the settings with which the program uses the provider", () => {
    const enabled = ["enableConfigMapMutable", "enablePatchForce", "enableSecretMutable", "upsertExistingObjects"];
    const settings = Object.fromEntries(enabled.map((key) => [key, "true"]));
    const { checkConfig } = rig.provider;
    assert.deepEqual(checkConfig?.(settings), []);
    assert.deepEqual(checkConfig?.({ ...settings, skipUpdateUnreachable: "false" }), []);
    assert.deepEqual(checkConfig?.({ ...settings, enableSecretMutable: "false", deleteUnreachable: "true" }), [
      { property: "deleteUnreachable", reason: "the lab does not support it" },
      { property: "enableSecretMutable", reason: "must be true in the lab" },
    ]);
  });

  it("answers the default provider with one error, which names the cluster's provider", () => {
    const [failure, ...others] = rig.provider.checkConfig({ version: "4.34.2" });
    assert.match(failure.reason, /`kubernetes` of PlatformAddons/);
    assert.deepEqual(others, []);
  });
});
