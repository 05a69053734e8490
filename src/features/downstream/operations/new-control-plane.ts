/**
 * Creates a control plane as its provider would. The provider cannot add one more: `replicas` belongs to the
 * tool that applies the cluster, and the provider deletes a machine as soon as that tool resets the number.
 * Source: github.com/siderolabs/cluster-api-control-plane-provider-talos, v0.5.13:
 * controllers/taloscontrolplane_controller.go (`bootControlPlane`); github.com/kubernetes-sigs/cluster-api, v1.12.10:
 * controllers/external/util.go (`GenerateTemplate`); github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0:
 * internal/service/scheduler/vmscheduler.go (the `allowedNodes` of a machine replace those of its cluster).
 */
import { randomBytes } from "node:crypto";
import { valueAt } from "../../../config/schema-tree.ts";
import { clusterLabel } from "../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { fieldManager, type Kubectl, readObject } from "../../../operations/clients/kubectl.ts";
import { withPrivateFolder } from "../../../util/private-folder.ts";
import {
  type ControlPlaneObject,
  type ControlPlaneSpec,
  clonedFrom,
  trialAnnotation,
  typeOfKind,
} from "./control-planes.ts";

/**
 * Returns the name of the new Machine, which its VM and its node also get.
 * @param planned objects that can contain the template, if it has not been applied yet
 */
export async function createControlPlane(
  kubectl: Kubectl,
  owner: ControlPlaneObject,
  spec: ControlPlaneSpec,
  planned: readonly KubernetesObject[],
): Promise<string> {
  const { apiVersion, kind, name } = spec.infrastructureTemplate;
  const place = [typeOfKind(apiVersion, kind), name, "--namespace", owner.metadata.namespace];
  const template =
    (await readObject<KubernetesObject>(kubectl, ...place)) ??
    planned.find((object) => object.kind === kind && object.metadata.name === name);
  if (!template) throw new Error(`the ${kind} ${name} does not exist`);
  const machine = `${owner.metadata.name}-${randomBytes(3).toString("hex").slice(1)}`;
  // A TenantCluster only gets its available hosts together with the specification, after the rollout.
  const site = planned.find((object) => object.kind === "ProxmoxCluster")?.spec;
  const allowedNodes = valueAt(site, ["allowedNodes"]);
  await withPrivateFolder(async ({ write }) => {
    for (const object of objectsOf(machine, owner, spec, template, allowedNodes))
      await kubectl("create", "--filename", await write("object.json", JSON.stringify(object)), fieldManager);
  });
  return machine;
}

/** The Machine is last: without it, the others have no effect, and are deleted with their owner. */
function objectsOf(
  name: string,
  owner: ControlPlaneObject,
  { version, infrastructureTemplate: { apiVersion, kind }, controlPlaneConfig }: ControlPlaneSpec,
  template: KubernetesObject,
  allowedNodes: unknown,
): object[] {
  const { namespace, uid } = owner.metadata;
  const reference = { apiVersion: owner.apiVersion, kind: owner.kind, name: owner.metadata.name, uid };
  const labels = { [clusterLabel]: namespace, "cluster.x-k8s.io/control-plane": "" };
  const metadata = { name, namespace, labels, ownerReferences: [reference] };
  const [apiGroup] = apiVersion.split("/");
  const annotations = {
    [clonedFrom]: template.metadata.name,
    "cluster.x-k8s.io/cloned-from-groupkind": `${kind}.${apiGroup}`,
  };
  const vm = {
    apiVersion,
    kind: kind.replace(/Template$/, ""),
    metadata: { ...metadata, annotations },
    spec: { allowedNodes, ...(valueAt(template, ["spec", "template", "spec"]) as object) },
  };
  const configRef = { apiGroup: "bootstrap.cluster.x-k8s.io", kind: "TalosConfig", name };
  return [
    vm,
    {
      apiVersion: `${configRef.apiGroup}/v1alpha3`,
      kind: configRef.kind,
      metadata,
      spec: controlPlaneConfig.controlplane,
    },
    {
      apiVersion: "cluster.x-k8s.io/v1beta2",
      kind: "Machine",
      metadata: {
        ...metadata,
        annotations: { [trialAnnotation]: "true" },
        ownerReferences: [{ ...reference, controller: true, blockOwnerDeletion: true }],
      },
      spec: {
        clusterName: namespace,
        version,
        bootstrap: { configRef },
        infrastructureRef: { apiGroup, kind: vm.kind, name },
      },
    },
  ];
}
