import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { keepHook } from "../../../../src/addons/delivery/deletion-hook.ts";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { encodeRecord } from "../../../../src/operations/clients/helm-storage.ts";
import { DeployedStack } from "../../../../src/operations/guards/deployed-stack.ts";
import { fakeKubectl } from "../../../support/kubectl.ts";
import { runMocked } from "../../../support/mocks.ts";
import { configOf, factsOf } from "../facts.ts";

describe("the hook that keeps data of add-ons", () => {
  const kubectl = fakeKubectl();
  const claim = {
    metadata: { name: "export-minio-0", namespace: "minio" },
    spec: { volumeName: "pvc-1" },
    status: { phase: "Bound" },
  };
  const volume = { metadata: { name: "pvc-1" }, spec: { csi: { driver: "x" }, claimRef: claim.metadata } };
  const snapshot = { metadata: { name: "monday", namespace: "shop" } };

  beforeEach(() => {
    const lists = { persistentvolumes: [volume], persistentvolumeclaims: [claim], volumesnapshots: [snapshot] };
    const namespaces = ["minio", "empty"].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } }));
    kubectl.respond = (command) => {
      if (command.startsWith("get namespaces")) return JSON.stringify({ kind: "List", items: namespaces });
      if (command.startsWith("api-resources")) return "secrets";
      const [, items] = Object.entries(lists).find(([type]) => command.startsWith(`get ${type}`)) ?? [];
      if (command.startsWith("get secrets")) return JSON.stringify({ kind: "List", items: [] });
      return items ? JSON.stringify({ items }) : "";
    };
  });

  const guard = "urn:pulumi:sol::orrery::orrery:index:DeletionGuard::sol";
  const minio = { name: "sol-minio", oldInputs: { name: "minio", namespace: "minio" } };
  const namespace = {
    name: "sol-namespace-minio",
    oldInputs: { apiVersion: "v1", kind: "Namespace", metadata: { name: "minio" } },
  };
  const snapshots = { name: "sol-snapshot-controller", oldInputs: { name: "snapshot-controller" } };

  async function run(
    resource: { name: string; oldInputs: object; oldOutputs?: object },
    { deployed = new DeployedStack([guard]), allowDataLoss = [] as string[], addons = {} } = {},
  ): Promise<void> {
    const { addons: planned } = planAddons(configOf({ addons }), factsOf("sol"));
    const kubeconfig = pulumi.secret("kubeconfig");
    const args = {
      cluster: "sol",
      addons: planned,
      kubeconfig,
      allowDataLoss,
      deployed,
      stored: { outputs: [], addons: [] },
    };
    const { result } = await runMocked(() => keepHook("sol-keep", args), {}, "sol");
    await result.callback({ ...resource, urn: "urn:old" } as unknown as pulumi.ResourceHookArgs);
  }

  it("refuses to delete the data of removed add-ons, unless the stack file allows it", async () => {
    const remedy = (name: string) =>
      `enable ${name} again, or permanently delete the data with \`allowDataLoss: [${name}]\` in the stack file`;
    await assert.rejects(run(minio), {
      message: `cannot delete add-on minio: 1 claim would lose its volume: minio/export-minio-0; ${remedy("minio")}`,
    });
    await assert.rejects(run(snapshots), {
      message: `cannot delete add-on snapshot-controller: all volumesnapshots would be deleted: shop/monday; ${remedy("snapshot-controller")}`,
    });
    await run(minio, { allowDataLoss: ["minio"] });
  });

  it("refuses to delete an object that a chart has adopted, but not one that a chart has left", async () => {
    const pool = { apiVersion: "example.net/v1", kind: "Pool", metadata: { name: "nas" } };
    const annotations = { "meta.helm.sh/release-name": "reloader", "meta.helm.sh/release-namespace": "reloader" };
    const remove = (manifest: string, addons: object = { reloader: true }) => {
      const record = { metadata: { labels: { version: "2" } }, data: encodeRecord({ manifest }) };
      kubectl.respond = (command) =>
        JSON.stringify(
          command.startsWith("get pool.example.net nas")
            ? { metadata: { annotations } }
            : { items: command.startsWith("get secrets") ? [record] : [] },
        );
      return run({ name: "sol-mine-pool-nas", oldInputs: pool }, { addons });
    };
    await assert.rejects(remove(JSON.stringify(pool)), /cannot delete Pool nas: the chart of reloader now contains it/);
    await remove("");
    await remove(JSON.stringify(pool), {});
  });

  it("refuses to delete an object that another add-on still has", async () => {
    const pool = { apiVersion: "example.net/v1", kind: "Pool", metadata: { name: "nas" } };
    const old = { name: "sol-mine-pool-nas", oldInputs: { ...pool, metadata: { name: "nas", namespace: "mine" } } };
    const addons = { reloader: { manifests: [pool] } };
    await assert.rejects(run({ ...old, oldOutputs: pool }, { addons }), {
      message:
        "cannot delete Pool nas: the program still contains it as sol-reloader-pool-nas; remove the old resource from Pulumi's state instead: pulumi state delete 'urn:old' --target-dependents",
    });
    // With a namespace, these are two objects.
    await run({ ...old, oldOutputs: old.oldInputs }, { addons });
  });

  for (const [addon, isEnabled] of [
    ["cilium", true],
    ["reloader", true],
    ["reloader", false],
  ] as const) {
    it(`protects the PVCs of a Namespace in the manifests of ${addon}: ${isEnabled}`, async () => {
      const remove = (name: string): Promise<void> =>
        run(
          { name: `sol-${addon}-namespace-${name}`, oldInputs: { ...namespace.oldInputs, metadata: { name } } },
          { addons: { [addon]: isEnabled } },
        );
      await assert.rejects(remove("minio"), /cannot delete namespace minio: 1 claim would lose its volume/);
      await remove("empty");
    });
  }

  const addons = { minio: { settings: { host: "s3.example.net" } } };

  it("refuses to replace a namespace, but allows a destroy to delete it", async () => {
    await assert.rejects(run(namespace, { addons }), {
      message:
        "cannot delete namespace minio: the program still contains it; remove the old resource from Pulumi's state instead: pulumi state delete 'urn:old'",
    });
    await run(namespace, { addons, deployed: new DeployedStack([guard], true) });
    await run(namespace, { addons, deployed: new DeployedStack() });
  });
});
