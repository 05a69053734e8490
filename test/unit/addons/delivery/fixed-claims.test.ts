import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { engineObjectsOf } from "../../../../src/addons/delivery/engine-objects.ts";
import { fixedClaimsHook } from "../../../../src/addons/delivery/stateful-sets.ts";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { fakeKubectl } from "../../../support/kubectl.ts";
import { runMocked } from "../../../support/mocks.ts";
import { storage } from "../../catalogue/planned.ts";
import { configOf, factsOf } from "../facts.ts";

const kinds = { argocd: "Application", flux: "HelmRelease", sveltos: "ConfigMap" } as const;

describe("volume sizes of a StatefulSet", () => {
  const kubectl = fakeKubectl();

  async function change(
    before: object,
    after: object,
    live = "statefulset.apps/minio",
    release = { name: "minio", namespace: "minio" },
  ): Promise<void> {
    kubectl.respond = () => live;
    const { result } = await runMocked(() => fixedClaimsHook("sol-claims", pulumi.secret("kubeconfig")), {}, "sol");
    const args = {
      type: "kubernetes:helm.sh/v3:Release",
      oldInputs: { ...release, values: before },
      newInputs: { ...release, values: after },
    };
    await result.callback(args as unknown as pulumi.ResourceHookArgs);
  }
  const size = (text: string) => ({ mode: "distributed", persistence: { size: text } });

  it("cannot change, and the message explains how to enlarge the volumes", async () => {
    await assert.rejects(change(size("100Gi"), size("200Gi")), {
      message:
        "cannot change persistence.size of add-on minio: Kubernetes does not change the claims of a StatefulSet; to enlarge volumes, enlarge each claim with kubectl, run `kubectl delete statefulset minio --namespace minio --cascade=orphan`, then run `up` again",
    });
  });

  it("do not appear in the message, because they can be secrets", async () => {
    await assert.rejects(change(pulumi.secret(size("123Gi")), pulumi.secret(size("456Gi"))), {
      message: /^cannot change persistence.size(?!.*(123|456))/,
    });
  });

  it("can change if the StatefulSet is recreated; other values can always change", async () => {
    await change(size("100Gi"), size("200Gi"), "");
    await change(size("100Gi"), { ...size("100Gi"), resources: {} });
  });

  for (const engine of ["argocd", "flux", "sveltos"] as const) {
    it(`cannot change with ${engine} either`, async () => {
      const repository = { url: "https://git.example.net/clusters.git" };
      const objectWith = (settings: object) => {
        const addons = { ...storage, [engine]: engine === "argocd" ? { settings: { repository } } : true };
        const configured = { addons: { ...addons, minio: { delivery: engine, settings } } };
        const { addons: plans, problems } = planAddons(configOf(configured), factsOf("sol"));
        assert.deepEqual(problems, []);
        const { objects } = engineObjectsOf(plans, factsOf("sol")).get("minio") ?? { objects: [] };
        return objects.find(({ kind }) => kind === kinds[engine]);
      };
      kubectl.respond = () => "statefulset.apps/minio";
      const { result } = await runMocked(() => fixedClaimsHook("sol-claims", pulumi.secret("kubeconfig")), {}, "sol");
      const edit = async (settings: object) => {
        const args = { oldInputs: objectWith({}), newInputs: objectWith(settings) };
        await result.callback(args as unknown as pulumi.ResourceHookArgs);
      };
      await assert.rejects(edit({ driveGiB: 200 }), ({ message }: Error) => {
        assert.match(message, /^cannot change persistence\.size of add-on minio: /);
        // Otherwise it would immediately create the deleted StatefulSet again.
        assert.equal(
          /, pause Argo CD with `kubectl patch .*`, run `kubectl delete /.test(message),
          engine === "argocd",
        );
        return true;
      });
      await edit({ buckets: [{ name: "backups" }] });
    });
  }

  for (const [annotation, value] of [
    ["meta.helm.sh/release-name", "minio"],
    ["argocd.argoproj.io/tracking-id", "minio:/PersistentVolumeClaim:minio/minio"],
  ]) {
    it(`can change for a claim of the chart itself, with the annotation ${annotation}`, async () => {
      const metadata = { name: "minio", annotations: { [annotation]: value } };
      const claim = {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata,
        spec: { resources: { requests: { storage: "100Gi" } } },
      };
      const values = (size: string) => ({ mode: "standalone", persistence: { size } });
      await change(values("100Gi"), values("200Gi"), JSON.stringify({ items: [claim] }));
    });
  }

  it("cannot become smaller for a claim of the chart, unless its expansion has failed", async () => {
    const metadata = { name: "minio", annotations: { "meta.helm.sh/release-name": "minio" } };
    const values = (size: string) => ({ mode: "standalone", persistence: { size } });
    const shrink = (requested: string, capacity: string) => {
      const spec = { resources: { requests: { storage: requested } } };
      const items = [{ metadata, spec, status: { capacity: { storage: capacity } } }];
      return change(values("120Gi"), values("65Gi"), JSON.stringify({ items }));
    };
    await assert.rejects(shrink("120Gi", "120Gi"), /cannot become smaller; restore the previous size: minio in/);
    await shrink("120Gi", "50Gi");
    await shrink("65Gi", "65Gi");
  });

  it("have a class that cannot change either, if a claim of the chart has another one", async () => {
    const values = (storageClass?: string) => ({ mode: "standalone", persistence: { storageClass } });
    const metadata = { name: "minio", annotations: { "meta.helm.sh/release-name": "minio" } };
    const claims = JSON.stringify({ items: [{ metadata, spec: { storageClassName: "slow" } }] });
    await assert.rejects(change(values("slow"), values("fast"), claims), {
      message:
        "cannot change persistence.storageClass of add-on minio: existing volumes keep their class; revert the change to keep the data, or back up what you need, delete the claims with kubectl, then run `up` again: minio in the namespace minio",
    });
    await change(values(), values("slow"), claims);
    await change(values("slow"), values("fast"), JSON.stringify({ items: [] }));
  });

  describe("that an operator creates", () => {
    const monitoring = { name: "kube-prometheus-stack", namespace: "monitoring" };
    const volume = (storage: string) => {
      const volumeClaimTemplate = { spec: { resources: { requests: { storage } } } };
      return { prometheus: { prometheusSpec: { storageSpec: { volumeClaimTemplate } } } };
    };
    const claims = (storage: string) =>
      JSON.stringify({ items: [{ metadata: { name: "db-0" }, spec: { resources: { requests: { storage } } } }] });

    it("must be enlarged first, because Prometheus would use more than it has", async () => {
      await assert.rejects(change(volume("50Gi"), volume("100Gi"), claims("50Gi"), monitoring), {
        message:
          "cannot change prometheus.prometheusSpec.storageSpec.volumeClaimTemplate.spec.resources.requests.storage of add-on kube-prometheus-stack: existing volumes keep their size; enlarge them with kubectl first: db-0 in the namespace monitoring",
      });
      await change(volume("50Gi"), volume("100Gi"), claims("100Gi"), monitoring);
      await change(volume("50Gi"), {}, claims("50Gi"), monitoring);
    });

    it("can become smaller, because the claims stay", () =>
      change(volume("50Gi"), volume("15Gi"), claims("50Gi"), monitoring));
  });
});
