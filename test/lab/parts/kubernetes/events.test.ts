import assert from "node:assert/strict";
import { kubeRoute } from "../../../../src/features/downstream/resources/kube-route.ts";
import { ClusterApi } from "../../../../src/lab/kubernetes/api.ts";
import { forwardEvents } from "../../../../src/lab/kubernetes/cluster-api/events.ts";
import { newCluster } from "../../../../src/lab/kubernetes/state.ts";
import type { KubernetesObject } from "../../../../src/lab/talos/interface.ts";
import { EngineRig } from "./engine-rig.ts";

const management = {
  apiVersion: "lib.projectsveltos.io/v1beta1",
  kind: "SveltosCluster",
  name: "mgmt",
  namespace: "mgmt",
};

describe("access to capsule-proxy, with the lab's Sveltos", () => {
  /** Runs Sveltos in a management cluster, with a downstream cluster whose capsule-proxy has an address. */
  function happen(
    change: (objects: KubernetesObject[]) => void = () => {},
    issuer?: string,
    later: (service: KubernetesObject, cluster: KubernetesObject) => void = () => {},
  ): ClusterApi {
    const { world, api: home } = new EngineRig();
    home.define({
      "lib.projectsveltos.io/v1beta1/EventSource": false,
      "lib.projectsveltos.io/v1beta1/EventTrigger": false,
      "networking.k8s.io/v1/Ingress": true,
      "discovery.k8s.io/v1/EndpointSlice": true,
    });
    for (const name of ["media", "mgmt"]) home.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
    home.state.workloads["Deployment.apps/projectsveltos/event-manager"] = {
      hostNetwork: true,
      needsLevel: "baseline",
      needsSecrets: [],
      readyAtMs: 0,
    };
    const { apiVersion, kind, name, namespace } = management;
    home.apply({ apiVersion, kind, metadata: { name, namespace } });
    const entry = { kind: "Ingress", parent: { name: "nginx" }, ...(issuer ? { issuer } : {}) } as const;
    const objects = kubeRoute("example.net", entry, management) as KubernetesObject[];
    change(objects);
    for (const object of objects) home.apply(object);
    const downstream = new ClusterApi(world, newCluster());
    downstream.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: "capsule-system" } });
    const proxy = { name: "capsule-proxy", namespace: "capsule-system" };
    const service = downstream.create({ apiVersion: "v1", kind: "Service", metadata: proxy, spec: {} });
    service.status = { loadBalancer: { ingress: [{ ip: "10.10.50.17" }] } };
    const cluster = {
      apiVersion: "cluster.x-k8s.io/v1beta2",
      kind: "Cluster",
      metadata: {
        name: "media",
        namespace: "media",
        uid: "7",
        labels: { "cluster.x-k8s.io/cluster-name": "media", capsule: "true" },
      },
    };
    forwardEvents(home, cluster, downstream);
    later(service, cluster);
    forwardEvents(home, cluster, downstream);
    return home;
  }

  it("is created in the management cluster, for the cluster with the Service", () => {
    const home = happen();
    const slice = home.get("discovery.k8s.io/v1", "EndpointSlice", "kube-media", "media");
    assert.deepEqual(slice?.endpoints, [{ addresses: ["10.10.50.17"] }]);
    const ingress = home.get("networking.k8s.io/v1", "Ingress", "kube-media", "media");
    assert.match(JSON.stringify(ingress?.spec), /"host":"kube\.media\.example\.net"/);
  });

  it("belongs to its Cluster, because Sveltos does not delete it with that", () => {
    const objects = Object.values(happen().state.objects).filter(({ metadata }) => metadata.name === "kube-media");
    const owners = [{ apiVersion: "cluster.x-k8s.io/v1beta2", kind: "Cluster", name: "media", uid: "7" }];
    assert.deepEqual(
      objects.map(({ metadata }) => metadata.ownerReferences),
      [owners, owners, owners],
    );
  });

  it("follows a new address, and is deleted with the label of its cluster", () => {
    const moved = happen(undefined, undefined, ({ status }) => {
      status.loadBalancer.ingress = [{ ip: "10.10.50.18" }];
    });
    assert.deepEqual(moved.all("endpointslices.discovery.k8s.io")[0]?.endpoints, [{ addresses: ["10.10.50.18"] }]);
    const unlabeled = happen(undefined, undefined, (_, { metadata }) => delete metadata.labels?.capsule);
    assert.equal(unlabeled.get("networking.k8s.io/v1", "Ingress", "kube-media", "media"), undefined);
  });

  it("has a certificate from an issuer, or the default one of its controller", () => {
    const ingress = (issuer?: string) => {
      const home = happen(() => {}, issuer);
      const found = home.get("networking.k8s.io/v1", "Ingress", "kube-media", "media");
      return [found?.metadata.annotations, (found?.spec as { tls?: unknown } | undefined)?.tls];
    };
    const own = {
      "nginx.ingress.kubernetes.io/backend-protocol": "HTTPS",
      "nginx.ingress.kubernetes.io/proxy-body-size": "0",
      "nginx.ingress.kubernetes.io/proxy-read-timeout": "3600",
      "nginx.ingress.kubernetes.io/proxy-send-timeout": "3600",
    };
    const hosts = ["kube.media.example.net"];
    assert.deepEqual(ingress(), [own, [{ hosts }]], "it does not refer to a missing Secret");
    assert.deepEqual(ingress("cluster-ca"), [
      { ...own, "cert-manager.io/cluster-issuer": "cluster-ca" },
      [{ hosts, secretName: "kube-media-tls" }],
    ]);
  });

  it("is not created from a ConfigMap that is a template for the destination cluster", () => {
    const home = happen((objects) => {
      const map = objects.find(({ kind }) => kind === "ConfigMap");
      if (map) map.metadata.annotations = { "projectsveltos.io/template": "ok" };
    });
    assert.equal(home.get("networking.k8s.io/v1", "Ingress", "kube-media", "media"), undefined);
  });
});
