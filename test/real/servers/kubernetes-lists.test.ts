/**
 * Compares what Orrery assumes about Kubernetes with a real API server: its groups, its kinds without a namespace, and the
 * labels that a kubelet can set.
 * @needs etcd kube-apiserver kubectl
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { clusterWideKinds } from "../../../src/addons/plan/own-addons.ts";
import { isBuiltInGroup } from "../../../src/model/api-groups.ts";
import { groupOf } from "../../../src/model/facts.ts";
import { restrictedLabels } from "../../../src/talos/nodes/node-labels.ts";
import { Servers } from "./servers.ts";

describe("Orrery's lists, on a Kubernetes API", () => {
  const servers = new Servers();
  const token = randomUUID();
  let kinds: { group: string; kind: string; isNamespaced: boolean }[];

  before(async () => {
    const flags = ["--authorization-mode=Node", "--enable-admission-plugins=NodeRestriction"];
    await servers.startKubernetes(flags, [`${token},system:node:one,2,system:nodes`]);
    // A manifest can only contain what the API stores.
    const lines = servers.kubectl("api-resources --no-headers --verbs=create,list").split("\n");
    kinds = lines.map((line) => {
      const [apiVersion = "", isNamespaced, kind = ""] = line.trim().split(/\s+/).slice(-3);
      return { group: groupOf(apiVersion), kind, isNamespaced: isNamespaced === "true" };
    });
    assert.ok(kinds.length > 40);
  });
  after(() => servers.stop());

  it("know all its groups", () => {
    assert.deepEqual(
      kinds.filter(({ group }) => !isBuiltInGroup(group)),
      [],
    );
  });

  it("know which of its kinds have no namespace", () => {
    const ignored = [
      "CertificateSigningRequest",
      "CSINode",
      "IPAddress",
      "Node",
      "ResourceSlice",
      "ServiceCIDR",
      "VolumeAttachment",
    ];
    const wrong = kinds.filter(({ kind, isNamespaced }) => clusterWideKinds.test(kind) === isNamespaced);
    assert.deepEqual(
      wrong.filter(({ kind, isNamespaced }) => isNamespaced || !ignored.includes(kind)),
      [],
    );
    // An object of those kinds gets the namespace of its add-on, which the API drops.
    const node = { apiVersion: "v1", kind: "Node", metadata: { name: "two", namespace: "default" } };
    const created = servers.run(["kubectl", "create", "--raw", "/api/v1/nodes", "-f", "-"], {}, JSON.stringify(node));
    assert.equal(JSON.parse(created).metadata.namespace, undefined);
  });

  it("know which labels a worker can set", () => {
    servers.apply({ apiVersion: "v1", kind: "Node", metadata: { name: "one" } });
    const env = { KUBECONFIG: servers.kubeconfig("kubelet", token) };
    const isRefused = (key: string): boolean => {
      try {
        servers.run(["kubectl", "label", "node", "one", `${key}=a`], env);
        return false;
      } catch (error) {
        assert.match(String(error), /is not allowed to modify labels/);
        return true;
      }
    };
    const keys =
      `rack kubernetes.io example.net/rack notkubernetes.io/a kubernetes.io/role k8s.io/a a.k8s.io/b cluster.x-k8s.io/a
      node.kubernetes.io/a feature.node.kubernetes.io/gpu othernode.kubernetes.io/a kubelet.kubernetes.io/a a.kubelet.kubernetes.io/b
      node-role.kubernetes.io/worker node-restriction.kubernetes.io/a topology.kubernetes.io/zone topology.kubernetes.io/region
      topology.kubernetes.io/rack failure-domain.beta.kubernetes.io/zone failure-domain.beta.kubernetes.io/region
      beta.kubernetes.io/instance-type beta.kubernetes.io/a`.split(/\s+/);
    assert.deepEqual(
      keys.filter((key) => restrictedLabels("labels", { [key]: "a" }).length > 0),
      keys.filter(isRefused),
    );
  });
});
