/**
 * The admission policy for a `TenantCluster`: an ID in the stack file belongs to its name, and the size has limits.
 * Unlike the composition, it refuses a request before it is stored, and leaves existing clusters alone.
 * Source: kubernetes.io/docs/reference/access-authn-authz/validating-admission-policy/.
 */

import type { DownstreamConfig } from "../../../../config/downstream.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { fluxNamespaceName } from "../../../gitops/delivery/flux.ts";
import { downstreamKustomization, platformGroup } from "../../plan/object-names.ts";

const apiVersion = "admissionregistration.k8s.io/v1";
const name = "orrery-tenant-clusters";

const units = { nodes: "nodes", cores: "cores", memoryMiB: "MiB of memory", diskGiB: "GiB of disks" };
type Size = keyof typeof units;

/** A preview sends a new cluster of the stack file to the server, whose policy is still that of the last `up`. */
const isFromStack = `"system:masters" in request.userInfo.groups && request.options.?fieldManager.orValue("").startsWith("pulumi-kubernetes")`;

/**
 * Flux applies nothing if the dry run of one object fails, so the policy of the last commit would block its own update.
 * Argo CD applies the policy in an earlier wave. A tenant can copy Flux's labels, but cannot change the policy.
 * Source: github.com/fluxcd/pkg: ssa/manager_apply.go (`ApplyAll`), ssa/manager.go (`SetOwnerLabels`).
 */
const isFromFlux = [
  ...Object.entries({ name: downstreamKustomization, namespace: fluxNamespaceName }).map(
    ([key, value]) => `object.metadata.?labels[?"kustomize.toolkit.fluxcd.io/${key}"].orValue("") == "${value}"`,
  ),
  `authorizer.group("admissionregistration.k8s.io").resource("validatingadmissionpolicies").name("${name}").check("patch").allowed()`,
].join(" && ");

export function tenantPolicy({ clusters, delivery, tenantLimits = {} }: DownstreamConfig): KubernetesObject[] {
  const listed = Object.entries(clusters).toSorted(([, a], [, b]) => a.id - b.id);
  const owners = Object.fromEntries(listed.map(([cluster, { id }]) => [id, cluster]));
  const unlimited = listed.flatMap(([cluster, { createdBy }]) => (createdBy === "tenant" ? [] : cluster));
  const limits = (Object.keys(units) as Size[]).flatMap((size) => {
    const limit = tenantLimits[size];
    return limit === undefined ? [] : { size, limit };
  });
  const spec = {
    failurePolicy: "Fail",
    matchConstraints: {
      resourceRules: [
        {
          apiGroups: [platformGroup],
          apiVersions: ["*"],
          operations: ["CREATE", "UPDATE"],
          resources: ["tenantclusters"],
        },
      ],
    },
    matchConditions: [
      { name: "not-from-the-stack", expression: `!(${isFromStack})` },
      ...(delivery === "git" ? [{ name: "not-from-flux", expression: `!(${isFromFlux})` }] : []),
    ],
    variables: [
      { name: "owner", expression: `${JSON.stringify(owners)}[?string(object.spec.id)].orValue("")` },
      { name: "isUnlimited", expression: `object.metadata.name in ${JSON.stringify(unlimited)}` },
      ...limits.map(({ size }) => ({ name: size, expression: totalOf(size, "object.spec") })),
    ],
    validations: [
      {
        // An ID cannot change, and Crossplane must still be able to update a cluster that has it.
        expression: 'request.operation != "CREATE" || variables.owner == "" || variables.owner == object.metadata.name',
        messageExpression:
          '"the ID " + string(object.spec.id) + " belongs to the cluster " + variables.owner + "; ask your administrator for a free one"',
      },
      ...limits.map(({ size, limit }) => ({
        // A cluster that exceeds a new limit can change, as long as it does not grow.
        expression: `variables.isUnlimited || variables.${size} <= ${limit} || (request.operation == "UPDATE" && variables.${size} <= ${totalOf(size, "oldObject.spec")})`,
        messageExpression: `"the cluster would have " + string(variables.${size}) + " ${units[size]}, and the limit is ${limit}; request less, or ask your administrator to raise downstream.tenantLimits.${size}"`,
      })),
    ],
  };
  return [
    { apiVersion, kind: "ValidatingAdmissionPolicy", metadata: { name }, spec },
    {
      apiVersion,
      kind: "ValidatingAdmissionPolicyBinding",
      metadata: { name },
      spec: { policyName: name, validationActions: ["Deny"] },
    },
  ];
}

/** Returns an expression for the sum over all nodes. As in ./groups.ts, `pools` replaces `workers`. */
function totalOf(size: Size, spec: string): string {
  const times = (group: string): string => (size === "nodes" ? "" : ` * ${group}.?${size}.orValue(${spec}.${size})`);
  const ofWorkers = (group: string): string =>
    `[${["count", "min", "max"].map((key) => `int(${group}.?${key}.orValue(0))`).join(", ")}].max()${times(group)}`;
  const pools = `${spec}.pools.map(pool, ${ofWorkers(`${spec}.pools[pool]`)}).sum()`;
  const workers = `has(${spec}.pools) ? ${pools} : ${ofWorkers(`${spec}.workers`)}`;
  return `int(${spec}.controlPlanes${times(`${spec}.?controlPlane`)} + (${workers}))`;
}
