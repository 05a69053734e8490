/**
 * Cluster Autoscaler for MachineDeployments. It adds machines when the pods request more CPU than the nodes have, and
 * never deletes any. It writes `replicas` directly; the real one uses the subresource `scale`.
 * Source: github.com/kubernetes/autoscaler, cluster-autoscaler-1.32.7: cloudprovider/clusterapi (bounds), main.go.
 */
import { minorNumber } from "../../../config/compatibility.ts";
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import type { Context, MachineGroup } from "./context.ts";
import { isNode, machineSpecOf, machinesOf } from "./machines.ts";
import { boundsOf } from "./webhooks.ts";

export function autoscale(context: Context, cluster: KubernetesObject, groups: readonly MachineGroup[]): void {
  const { name } = cluster.metadata;
  const key = `Deployment.apps/${name}/${name}-autoscaler`;
  if (!context.api.runs(key) || !groups.every(({ template }) => template && canWatch(context.api, key, template)))
    return;
  const requested = requestedCores(context.inside(name));
  for (const group of groups) {
    const { object } = group;
    const bounds = boundsOf(object);
    const cores = coresOf(context, group);
    if (!bounds || cores === undefined) continue;
    const replicas = Math.min(bounds.max, Math.max(bounds.min, Math.ceil(requested / cores)));
    if (replicas <= group.replicas) continue;
    context.api.apply({ ...object, spec: { ...object.spec, replicas } });
    group.replicas = replicas;
  }
}

/**
 * The autoscaler waits without a limit for the list of machine templates, which the role of its chart does not allow.
 * Before 1.35, it requests them in the newest version of their group, unless it reads Cluster API's objects as v1beta1.
 */
function canWatch({ state }: ClusterApi, workload: string, { apiVersion, kind }: KubernetesObject): boolean {
  const { rbac, image, extraEnv }: Yaml = state.workloads[workload]?.values ?? {};
  const [group] = apiVersion.split("/");
  const newest = Object.keys(state.definitions)
    .filter((key) => key.startsWith(`${group}/`))
    .sort()
    .at(-1);
  const assumesNewest = image && minorNumber(image.tag) < 35 && extraEnv?.CAPI_VERSION !== "v1beta1";
  if (assumesNewest && !newest?.startsWith(`${apiVersion}/`)) return false;
  return (rbac?.additionalRules ?? []).some(
    ({ apiGroups, resources, verbs }: Yaml) =>
      apiGroups.includes(group) &&
      resources.includes(`${kind.toLowerCase()}s`) &&
      ["list", "watch"].every((verb) => verbs.includes(verb)),
  );
}

/** Returns the cores of a deployment's nodes; undefined without a running one, because their size is unknown then. */
function coresOf(context: Context, { template, owner }: MachineGroup): number | undefined {
  if (!template || !machinesOf(context, owner).some(([, machine]) => isNode(context, machine))) return undefined;
  const { numCores, cpu } = machineSpecOf(template);
  return Number(numCores ?? cpu);
}

function requestedCores(api: ClusterApi): number {
  const requests = api.all("deployments").flatMap(({ spec = {} }) =>
    (spec.template?.spec?.containers ?? []).map(({ resources }: Yaml) => {
      const cpu = String(resources?.requests?.cpu ?? 0);
      return (spec.replicas ?? 1) * (cpu.endsWith("m") ? Number.parseInt(cpu, 10) / 1000 : Number(cpu));
    }),
  );
  return requests.reduce((sum, cores) => sum + cores, 0);
}
