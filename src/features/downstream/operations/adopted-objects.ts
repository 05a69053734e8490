/**
 * The objects with which Cluster API takes over a running VM, as its controllers would have written them. Pure functions.
 * Source: github.com/kubernetes-sigs/cluster-api, v1.12.10: internal/controllers/machinedeployment/mdutil/util.go (a
 * MachineSet with the same template is the current one), controllers/external/util.go (`GenerateTemplate`);
 * github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: internal/service/vmservice/vm.go (it neither configures
 * a running VM nor reports its addresses), pkg/kubernetes/ipam/ipam.go;
 * github.com/kubernetes-sigs/cluster-api-ipam-provider-in-cluster: internal/controllers/ipaddressclaim.go (it keeps an
 * address that has the name of its claim).
 */
import { clusterLabel } from "../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import type { NamespacedObject } from "../../../operations/clients/objects.ts";
import { namedByContent } from "../plan/object-names.ts";
import { claimName } from "./forget-machines.ts";
import type { ProxmoxClusterObject } from "./vm-match.ts";

/** A TalosControlPlane or a MachineSet, with what it creates machines from. */
export interface Group {
  owner: NamespacedObject;
  labels: Record<string, string>;
  /** Of a Machine, without its references. */
  spec: object;
  template: NamespacedObject & { spec: { template: { spec: object } } };
  configuration: object;
}

interface WorkerTemplate {
  metadata?: { labels?: Record<string, string> };
  spec: { version?: string; infrastructureRef: { name: string }; bootstrap: { configRef: { name: string } } };
}

/** A MachineDeployment or a MachineSet. */
export type WorkersObject = NamespacedObject & { spec: { replicas?: number; template: WorkerTemplate } };

export const setLabel = "cluster.x-k8s.io/set-name";

function ownedBy({ apiVersion, kind, metadata: { name, uid } }: NamespacedObject): object[] {
  return [{ apiVersion, kind, name, uid, controller: true, blockOwnerDeletion: true }];
}

/** Returns the MachineSet that a deployment would create for its template. */
export function machineSet(deployment: WorkersObject): KubernetesObject & { metadata: { ownerReferences: object[] } } {
  const { name, namespace } = deployment.metadata;
  const { template } = deployment.spec;
  const named = namedByContent({
    apiVersion: deployment.apiVersion,
    kind: "MachineSet",
    metadata: { name },
    spec: template,
  });
  const labels = { ...template.metadata?.labels, "machine-template-hash": named.metadata.name.slice(name.length + 1) };
  return {
    ...named,
    metadata: { ...named.metadata, namespace, labels, ownerReferences: ownedBy(deployment) },
    spec: {
      clusterName: namespace,
      replicas: 0,
      selector: { matchLabels: labels },
      template: { ...template, metadata: { labels } },
    },
  };
}

/** Returns the ProxmoxMachine, the TalosConfig and the Machine, whose controller then owns the other two. */
export function machineObjects(
  { owner, labels, spec, template, configuration }: Group,
  name: string,
  vmId: number,
): object[] {
  const { namespace } = owner.metadata;
  const metadata = { name, namespace, labels };
  const [apiGroup] = template.apiVersion.split("/");
  const annotations = {
    "cluster.x-k8s.io/cloned-from-name": template.metadata.name,
    "cluster.x-k8s.io/cloned-from-groupkind": `${template.kind}.${apiGroup}`,
  };
  const infrastructureRef = { apiGroup, kind: "ProxmoxMachine", name };
  const configRef = { apiGroup: "bootstrap.cluster.x-k8s.io", kind: "TalosConfig", name };
  return [
    {
      apiVersion: template.apiVersion,
      kind: infrastructureRef.kind,
      metadata: { ...metadata, annotations },
      spec: { ...template.spec.template.spec, virtualMachineID: vmId },
    },
    { apiVersion: `${configRef.apiGroup}/v1alpha3`, kind: configRef.kind, metadata, spec: configuration },
    {
      apiVersion: "cluster.x-k8s.io/v1beta2",
      kind: "Machine",
      metadata: { ...metadata, ownerReferences: ownedBy(owner) },
      spec: { ...spec, clusterName: namespace, bootstrap: { configRef }, infrastructureRef },
    },
  ];
}

/** Returns the claim and the address that keep other machines from getting the address of a VM. */
export function addressObjects(vm: NamespacedObject, address: string, { spec }: ProxmoxClusterObject): object[] {
  const { namespace } = vm.metadata;
  const apiVersion = "ipam.cluster.x-k8s.io/v1beta2";
  const metadata = { name: claimName(vm.metadata.name), namespace, labels: { [clusterLabel]: namespace } };
  const poolRef = { apiGroup: "ipam.cluster.x-k8s.io", kind: "InClusterIPPool", name: `${namespace}-v4-icip` };
  const { prefix, gateway } = spec.ipv4Config;
  return [
    { apiVersion, kind: "IPAddressClaim", metadata: { ...metadata, ownerReferences: ownedBy(vm) }, spec: { poolRef } },
    {
      apiVersion,
      kind: "IPAddress",
      metadata,
      spec: { address, prefix, gateway, poolRef, claimRef: { name: metadata.name } },
    },
  ];
}

export function vmStatus(name: string, host: string, address: string): object {
  const addresses = [
    { type: "Hostname", address: name },
    { type: "InternalIP", address },
  ];
  return { addresses, proxmoxNode: host, initialization: { provisioned: true } };
}
