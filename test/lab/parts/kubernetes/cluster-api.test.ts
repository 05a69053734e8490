import assert from "node:assert/strict";
import { mock } from "node:test";
import operator from "../../../../src/catalogue/cluster-api-operator.ts";
import { planDownstreamCluster } from "../../../../src/features/downstream/resources/cluster-plan.ts";
import { awaited } from "../../../../src/features/downstream/resources/readiness.ts";
import { definitionsOf } from "../../../../src/lab/kubernetes/charts.ts";
import { conditionOf } from "../../../../src/lab/kubernetes/wait-for.ts";
import type { Guests } from "../../../../src/lab/talos/guests.ts";
import { planned } from "../../../unit/catalogue/planned.ts";
import { exampleCluster } from "../../../unit/features/downstream/resources/example.ts";
import { ClusterApiRig } from "./cluster-api-rig.ts";

/** Creates a Deployment with requests in a downstream cluster. */
function load(replicas: number, requests: Record<string, string>) {
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "load", namespace: "default" },
    spec: { replicas, template: { spec: { containers: [{ name: "load", resources: { requests } }] } } },
  };
}

describe("Cluster API in the lab", () => {
  let rig: ClusterApiRig;
  beforeEach(() => {
    rig = new ClusterApiRig();
  });

  const replicas = () => (rig.get("machinedeployments", "media-workers").spec as { replicas: number }).replicas;
  const workers = () => rig.machines("media-workers");
  const planes = () => rig.machines("media-control-plane");

  it("gives up a worker without memory, until the health check replaces it", async () => {
    rig.write(exampleCluster("media", { workers: 1 }));
    await rig.pass(600);
    rig.isFull = true;
    rig.write(exampleCluster("media", { workers: 2, startTimeoutSeconds: 600 }));
    await rig.pass(200);
    rig.isFull = false;
    await rig.pass(200);
    assert.equal(workers().length, 1);
    await rig.pass(600);
    assert.equal(workers().length, 2);
  });

  describe("autoscaler", () => {
    const bounds = exampleCluster("media", { workers: { min: 1, max: 3 } });

    it("starts with the minimum, and adds machines for the requests of pods, up to the maximum", async () => {
      rig.write(bounds);
      await rig.pass(600);
      assert.equal(workers().length, 1);
      // Two pods fit on a node with four cores.
      for (const [pods, expected] of [
        [2, 1],
        [3, 2],
        [4, 2],
        [20, 3],
      ] as const) {
        rig.inside("media").apply(load(pods, { cpu: "1500m" }));
        await rig.pass(400);
        assert.equal(workers().length, expected, `for ${pods} pods`);
      }
    });

    it("keeps its number if the objects are applied again, and respects new limits", async () => {
      rig.write(bounds);
      await rig.pass(600);
      rig.inside("media").apply(load(4, { cpu: "3" }));
      await rig.pass(400);
      rig.write(bounds);
      await rig.pass(400);
      assert.deepEqual([replicas(), workers().length], [3, 3]);
      rig.write(exampleCluster("media", { workers: { min: 1, max: 2 } }));
      await rig.pass(1200);
      assert.deepEqual([replicas(), workers().length], [3, 3], "nodes with pods are kept");
      rig.write(exampleCluster("media", { workers: { min: 4, max: 6 } }));
      await rig.pass(600);
      assert.deepEqual([replicas(), workers().length], [4, 4]);
      rig.write(exampleCluster("media", { workers: 2 }));
      await rig.pass(400);
      assert.deepEqual([replicas(), workers().length], [2, 2]);
    });

    it("starts from the configured number, within its limits", async () => {
      rig.write(exampleCluster("media", { workers: 5 }));
      await rig.pass(600);
      rig.write(bounds);
      await rig.pass(300);
      assert.deepEqual([replicas(), workers().length], [3, 3]);
    });

    for (const key of ["rbac", "extraEnv"]) {
      it(`finds no machine templates without the value ${key}`, async () => {
        rig.write(bounds);
        delete rig.api.state.workloads["Deployment.apps/media/media-autoscaler"].values?.[key];
        rig.inside("media").apply(load(6, { cpu: "3" }));
        await rig.pass(1000);
        assert.equal(workers().length, 1);
      });
    }

    it("does nothing if it is not installed or watches another cluster", async () => {
      rig.write(bounds);
      rig.api.delete("apps/v1", "Deployment", "media-autoscaler", "media");
      rig.write(exampleCluster("dev"));
      await rig.pass(600);
      rig.inside("media").apply(load(6, { cpu: "3" }));
      await rig.pass(400);
      assert.equal(workers().length, 1);
    });
  });

  describe("upgrade", () => {
    for (const [what, versions] of Object.entries({
      "Kubernetes and Talos": { kubernetes: "1.32.10", talos: "v1.12.0" },
      Kubernetes: { kubernetes: "1.31.9" },
      Talos: { talos: "v1.11.6" },
    })) {
      it(`replaces all machines for another version of ${what}`, async () => {
        rig.write(exampleCluster("media", { controlPlanes: 3 }));
        await rig.pass(900);
        const before = Object.keys(rig.vms);
        assert.equal(before.length, 5);
        const { talos, kubernetes } = { talos: "v1.11.5", kubernetes: "1.31.4", ...versions };
        const tags = ["orrery-template", `${talos}-376567988ad3`];
        const installer = `factory.talos.dev/installer/376567988ad3:${talos}`;
        rig.write({ ...exampleCluster("media", { controlPlanes: 3 }, versions), templateTags: tags, installer });
        await rig.pass(1800);
        const after = Object.keys(rig.vms);
        assert.deepEqual([planes().length, workers().length], [3, 2]);
        assert.deepEqual(
          after.filter((name) => before.includes(name)),
          [],
        );
        for (const name of after) {
          assert.equal((rig.get("machines", name).spec as { version: string }).version, `v${kubernetes}`);
          assert.deepEqual(rig.vms[name]?.spec.templateSelector, { matchTags: tags });
        }
        const history = rig.history("machine.create", "machine.delete");
        const upgrade = history.slice(before.length);
        const lastPlane = upgrade.findLastIndex((line) => line.endsWith("control-plane"));
        const firstWorker = upgrade.findIndex((line) => line.endsWith("workers"));
        // A kubelet cannot be newer than its API server.
        if ("kubernetes" in versions) assert.ok(lastPlane < firstWorker, upgrade.join(", "));
        const lost = history.filter((line) => line.endsWith("control-plane"));
        const [created, deleted] = ["machine.create media-control-plane", "machine.delete media-control-plane"];
        assert.deepEqual(lost.slice(3), [created, deleted, created, deleted, created, deleted]);
      });
    }

    it("is not complete before all machines are replaced, even if no version changes", async () => {
      rig.write(exampleCluster("media", { controlPlanes: 3 }));
      const renewed = exampleCluster("media", { controlPlanes: 3, renewal: 1 });
      const done = () =>
        planDownstreamCluster(renewed)
          .steps.flat()
          .map((object) => ({ object, text: awaited(object).metadata.annotations?.["pulumi.com/waitFor"] }))
          .filter(({ text }) => text !== undefined)
          .map(({ object, text }) => {
            const live = rig.get(`${object.kind.toLowerCase()}s`, object.metadata.name);
            return (JSON.parse(text ?? "") as string[]).every((condition) => conditionOf(condition)(live));
          });
      await rig.pass(30);
      assert.deepEqual(done(), [false, false]);
      await rig.pass(870);
      assert.deepEqual(done(), [true, true]);
      const before = Object.keys(rig.vms);
      rig.write(renewed);
      const left = () => Object.keys(rig.vms).filter((name) => before.includes(name));
      for (let waited = 0; left().length > 0; waited += 10) {
        await rig.pass(10);
        const kinds = ["control-plane", "workers"].map((kind) => left().some((name) => name.includes(kind)));
        const [planesLeft, workersLeft] = kinds;
        if (planesLeft) assert.equal(done()[0], false, `after ${waited} s`);
        if (workersLeft) assert.equal(done()[1], false, `after ${waited} s`);
        assert.ok(waited < 3600);
      }
      await rig.pass(300);
      assert.deepEqual(done(), [true, true]);
    });

    for (const [controlPlaneNames, removed, left] of [
      ["vm", 0, 1],
      ["machine", 1, 2],
    ] as const) {
      it(`${removed ? "removes a member from etcd and stops" : "keeps etcd"} if control planes have the name of their ${controlPlaneNames}`, async () => {
        for (const renewal of [1, 2]) {
          const cluster = exampleCluster("media", { renewal });
          Object.assign(cluster.downstream.proxmox ?? {}, { controlPlaneNames });
          rig.write(cluster);
          await rig.pass(1200);
        }
        assert.deepEqual([rig.history("machine.remove-member").length, planes().length], [removed, left]);
      });
    }

    it("waits until all control planes are healthy", async () => {
      rig.write(exampleCluster("media", { controlPlanes: 3 }));
      await rig.pass(900);
      const [ill = ""] = planes();
      Object.assign(rig.vms[ill] ?? {}, { runs: false });
      rig.write(exampleCluster("media", { controlPlanes: 3, cores: 8 }));
      await rig.pass(1800);
      assert.deepEqual(
        rig.history("machine.delete").filter((line) => line.endsWith("control-plane")),
        [],
      );
      Object.assign(rig.vms[ill] ?? {}, { runs: true });
      await rig.pass(1800);
      assert.deepEqual(new Set(planes().map((name) => rig.vms[name]?.spec.numCores)), new Set([8]));
    });
  });

  describe("webhooks", () => {
    const refusals = {
      ProxmoxMachineTemplate:
        /^admission webhook "validation\.proxmoxmachinetemplate\.infrastructure\.cluster\.x-k8s\.io" denied the request: ProxmoxMachineTemplate\.infrastructure\.cluster\.x-k8s\.io "media-workers-[0-9a-f]{8}" is invalid: spec: Forbidden: ProxmoxMachineTemplate is immutable$/,
      TalosConfigTemplate:
        /^admission webhook "vtalosconfigtemplate\.cluster\.x-k8s\.io" denied the request: TalosConfigTemplate\.Spec is immutable$/,
    };
    for (const [kind, message] of Object.entries(refusals)) {
      it(`rejects a change of a ${kind}`, () => {
        rig.write(exampleCluster("media"));
        const template = rig.api.list(kind)?.find(({ metadata }) => metadata.name.startsWith("media-workers"));
        assert.ok(template);
        rig.api.apply(template);
        const changed = { ...template, spec: { template: { spec: { numCores: 64 } } } };
        assert.throws(() => rig.api.apply(changed), { message });
      });
    }

    it("rejects a change of the workers' cluster", () => {
      rig.write(exampleCluster("media"));
      const deployment = rig.get("machinedeployments", "media-workers");
      const moved = { ...deployment, spec: { ...(deployment.spec as object), clusterName: "dev" } };
      assert.throws(() => rig.api.apply(moved), { message: /spec\.clusterName: Forbidden: field is immutable$/ });
    });
  });

  describe("machines", () => {
    it("are replaced if they are not ready for too long, unless most of them are", async () => {
      rig.write(exampleCluster("media", { workers: 3, unhealthyAfterSeconds: 60 }));
      await rig.pass(600);
      const [first = "", second = "", third = ""] = workers();
      Object.assign(rig.vms[first] ?? {}, { runs: false });
      await rig.pass(40);
      assert.ok(workers().includes(first), "takes effect after a minute");
      await rig.pass(400);
      assert.equal(workers().length, 3);
      assert.ok(!workers().includes(first));
      for (const name of [second, third]) Object.assign(rig.vms[name] ?? {}, { runs: false });
      await rig.pass(1200);
      assert.ok(workers().includes(second) && workers().includes(third));
    });

    it("are deleted with their object, and replaced with new ones", async () => {
      rig.write(exampleCluster("media", { controlPlanes: 3 }));
      await rig.pass(900);
      for (const victim of [workers()[0] ?? "", planes()[0] ?? ""]) {
        rig.api.delete("cluster.x-k8s.io/v1beta2", "Machine", victim, "media");
        await rig.pass(5);
        assert.ok(rig.get("machines", victim).metadata.deletionTimestamp, "it exists until its VM is deleted");
        await rig.pass(600);
        assert.ok(!(victim in rig.vms));
      }
      assert.deepEqual([planes().length, workers().length], [3, 2]);
    });
  });

  it("only downloads a provider from the URL of its release manifests", async () => {
    rig.runOperator();
    const releases = "https://github.com/kubernetes-sigs/cluster-api/releases";
    for (const [url, state] of [
      [releases, ["False", "ComponentsFetchError"]],
      [`${releases}/v1.12.10/core-components.yaml`, ["True", undefined]],
    ] as const) {
      rig.apply({
        apiVersion: "operator.cluster.x-k8s.io/v1alpha2",
        kind: "CoreProvider",
        metadata: { name: "cluster-api", namespace: "cluster-api-system" },
        spec: { version: "v1.12.10", fetchConfig: { url } },
      });
      await rig.pass(60);
      const { conditions } = rig.get("coreproviders", "cluster-api", "cluster-api-system").status as {
        conditions: { status: string; reason?: string }[];
      };
      assert.deepEqual([conditions[0]?.status, conditions[0]?.reason], state);
    }
  });

  it("only starts Harvester's provider with the patches of the add-on", async () => {
    rig.runOperator();
    rig.api.define(definitionsOf(operator));
    const settings = { infrastructure: ["harvester"] };
    const { objects } = planned("sol", "cluster-api-operator", { settings }, { "cert-manager": true });
    for (const [change, isReady] of [
      [{ patches: [] }, false],
      [{}, true],
    ] as const) {
      for (const object of objects) rig.apply({ ...object, spec: { ...(object.spec as object), ...change } });
      await rig.pass(120);
      const provider = rig.get("infrastructureproviders", "harvester", "cluster-api-system");
      assert.equal(conditionOf("condition=Ready")(provider), isReady);
    }
  });

  it("generates the keys of a cluster once, even when its VMs run no Talos", async () => {
    const bundle = JSON.stringify({ certs: { k8s: { crt: btoa("certificate"), key: btoa("key") } } });
    const newBundle = mock.fn(() => bundle);
    rig = new ClusterApiRig("sol", { newBundle } as unknown as Guests);
    rig.write(exampleCluster("media"));
    await rig.pass(600);
    assert.deepEqual(rig.get("secrets", "media-talos").data, { bundle: btoa(bundle) });
    assert.equal(newBundle.mock.callCount(), 1);
  });

  it("deletes a cluster after its last machine", async () => {
    rig.write(exampleCluster("media"));
    await rig.pass(600);
    rig.api.delete("cluster.x-k8s.io/v1beta2", "Cluster", "media", "media");
    await rig.pass(5);
    assert.equal((rig.get("clusters", "media").status as { phase: string }).phase, "Deleting");
    await rig.pass(120);
    assert.deepEqual(rig.vms, {});
    assert.deepEqual(rig.api.list("clusters"), []);
    assert.deepEqual(rig.api.list("machines"), []);
  });
});
