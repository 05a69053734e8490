/** Runs Cluster API's provider for Proxmox VE alone. The functions do the work of the other providers. */
import assert from "node:assert/strict";
import type { DownstreamPlan } from "../../../../components/downstream-clusters/cluster-plan.ts";
import type { Open } from "../../proxmox/support/client.ts";
import { applyAll, named, sol } from "../example.ts";
import { eventually, type Servers } from "../servers.ts";
import { install, manifests } from "./controllers.ts";
import { credentialsOf } from "./downstream-objects.ts";

const namespace = "media";

function read(servers: Servers, what: string): Open {
  return JSON.parse(servers.kubectl(`get ${what} --namespace ${namespace} --output json`));
}

function setStatus(servers: Servers, what: string, status: object): void {
  const patch = JSON.stringify({ status });
  servers.kubectl(`patch ${what} --namespace ${namespace} --subresource status --type merge --patch ${patch}`);
}

function ownedBy(object: Open, { apiVersion, kind, metadata: { name, uid } }: Open): Open {
  return { ...object, metadata: { ...object.metadata, ownerReferences: [{ apiVersion, kind, name, uid }] } };
}

/** @param plan of the cluster `media`, with its secret */
export async function startMachineProvider(servers: Servers, { secrets, cluster, steps }: DownstreamPlan) {
  for (const { kind, spec } of named(sol.addons, "cluster-api-operator").objects as Open[]) {
    if (!/^(Core|IPAM|Infrastructure)/.test(kind)) continue;
    const url = spec.fetchConfig.url.replace("/releases/", "/releases/download/");
    const definitions = (await manifests(url.split("/").at(-1), url))
      .filter((each) => each.kind === "CustomResourceDefinition")
      .map((each) => ({ ...each, spec: { ...(each.spec as Open), conversion: undefined } }));
    install(servers, definitions, "default");
  }
  servers.start(["capmox", "--enable-webhooks=false", "--health-probe-bind-address=0", "--diagnostics-address=0"]);
  applyAll(servers, [...credentialsOf({ secrets }), cluster]);
  const infrastructure = steps.flat().find(({ kind }) => kind === "ProxmoxCluster");
  servers.apply(ownedBy(infrastructure, read(servers, `cluster ${namespace}`)));
  await eventually(() => assert.ok(read(servers, `proxmoxcluster ${namespace}`).status.initialization.provisioned));
  setStatus(servers, `cluster ${namespace}`, { initialization: { infrastructureProvisioned: true } });
}

/** Creates a small worker, and returns its VM ID once the provider has started it and removed its configuration. */
export async function createMachine(servers: Servers, { steps }: DownstreamPlan, name: string): Promise<number> {
  const { apiVersion, spec }: Open = steps.flat().findLast(({ kind }) => kind === "ProxmoxMachineTemplate");
  const metadata = { name, namespace, labels: { "cluster.x-k8s.io/cluster-name": namespace } };
  const infrastructureRef = { apiGroup: apiVersion.split("/")[0], kind: "ProxmoxMachine", name };
  servers.apply(
    { apiVersion: "v1", kind: "Secret", metadata, stringData: { value: "version: v1alpha1" } },
    {
      ...{ apiVersion: "cluster.x-k8s.io/v1beta2", kind: "Machine", metadata },
      spec: { clusterName: namespace, bootstrap: { dataSecretName: name }, infrastructureRef },
    },
  );
  const small = { ...spec.template.spec, numCores: 1, memoryMiB: 256 };
  servers.apply(
    ownedBy({ apiVersion, kind: "ProxmoxMachine", metadata, spec: small }, read(servers, `machine ${name}`)),
  );
  const until = (check: (machine: Open) => unknown) =>
    eventually(() => {
      const machine = read(servers, `proxmoxmachine ${name}`);
      return check(machine) ?? assert.fail(JSON.stringify(machine.status));
    });
  const claim: Open = await until(() =>
    read(servers, "ipaddressclaims").items.find((each: Open) => each.metadata.name.startsWith(name)),
  );
  const claimRef = { name: claim.metadata.name };
  servers.apply({
    ...{ apiVersion: claim.apiVersion, kind: "IPAddress", metadata: { ...claimRef, namespace } },
    spec: { address: "10.10.40.17", prefix: 24, gateway: "10.10.40.1", claimRef, poolRef: claim.spec.poolRef },
  });
  setStatus(servers, `ipaddressclaim ${claimRef.name}`, { addressRef: claimRef });
  const id = await until(({ spec, status }) =>
    status.initialization?.provisioned ? spec.virtualMachineID : undefined,
  );
  const available = { type: "Available", status: "True", reason: "Available", message: "" };
  const conditions = [{ ...available, lastTransitionTime: new Date().toISOString() }];
  setStatus(servers, `machine ${name}`, { nodeRef: { name }, conditions });
  return id as number;
}

export async function deleteMachine(servers: Servers, name: string): Promise<void> {
  servers.kubectl(`delete proxmoxmachine ${name} --namespace ${namespace} --wait=false`);
  await eventually(() => assert.deepEqual(read(servers, "proxmoxmachines").items, []));
}
