import type { Servers } from "../servers.ts";

/** Writes the status that the controllers of Deployments, budgets and routes would report. */
export function reportReady(servers: Servers, types: string): void {
  const { items } = JSON.parse(servers.kubectl(`get ${types} -A -o json`));
  for (const { kind, metadata, spec, status: old } of items) {
    const { name, namespace, generation: observedGeneration } = metadata;
    if (JSON.stringify(old ?? {}).includes(`"observedGeneration":${observedGeneration}`)) continue;
    const { replicas, parentRefs } = spec;
    const accepted = { type: "Accepted", status: "True", reason: "Accepted", message: "", observedGeneration };
    const conditions = [{ ...accepted, lastTransitionTime: metadata.creationTimestamp }];
    const statuses: Record<string, object> = {
      HTTPRoute: { parents: [{ parentRef: parentRefs?.[0], controllerName: "example.net/test", conditions }] },
      PodDisruptionBudget: { observedGeneration, conditions },
      Deployment: {
        conditions: [
          { type: "Available", status: "True" },
          { type: "Progressing", status: "True", reason: "NewReplicaSetAvailable" },
        ],
        observedGeneration,
        replicas,
        updatedReplicas: replicas,
        readyReplicas: replicas,
        availableReplicas: replicas,
      },
    };
    const status = statuses[kind];
    servers.kubectl(
      `patch ${kind} ${name} -n ${namespace} --subresource status --type merge -p ${JSON.stringify({ status })}`,
    );
  }
}
