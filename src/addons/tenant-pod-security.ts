/**
 * The admission policy that keeps Capsule's tenants from allowing privileged pods. It matches a tenant's namespaces,
 * not the users in Capsule's groups, because a tenant owner can give any user or service account the right to edit
 * those namespaces.
 * Source: github.com/projectcapsule/capsule, v0.14.0: internal/webhook/namespace/mutation/assignment.go.
 */
import type { KubernetesObject } from "./addon.ts";

const apiVersion = "admissionregistration.k8s.io/v1";
const name = "orrery-tenant-pod-security";

const labelOf = (object: string, label: string): string => `${object}.metadata.?labels[?"${label}"].orValue("")`;
const tenantOf = (object: string): string => labelOf(object, "capsule.clastix.io/tenant");
const isPrivileged = (object: string): string =>
  `${labelOf(object, "pod-security.kubernetes.io/enforce")} == "privileged"`;

/** @param exempt names of the tenants that can allow privileged pods */
export function tenantPodSecurity(exempt: readonly string[]): KubernetesObject[] {
  const spec = {
    failurePolicy: "Fail",
    matchConstraints: {
      resourceRules: [
        {
          apiGroups: [""],
          apiVersions: ["v1"],
          operations: ["CREATE", "UPDATE"],
          // The subresources can change labels too.
          resources: ["namespaces", "namespaces/status", "namespaces/finalize"],
        },
      ],
    },
    matchConditions: [
      {
        name: "becomes-privileged",
        expression: `${isPrivileged("object")} && !(oldObject != null && ${isPrivileged("oldObject")})`,
      },
    ],
    variables: [
      {
        name: "tenant",
        expression: `oldObject != null && ${tenantOf("oldObject")} != "" ? ${tenantOf("oldObject")} : ${tenantOf("object")}`,
      },
    ],
    validations: [
      {
        // Whoever may update the Tenant is exempt, such as Capsule and the cluster's administrators.
        expression: `variables.tenant in ${JSON.stringify(["", ...exempt])} || authorizer.group("capsule.clastix.io").resource("tenants").name(variables.tenant).check("update").allowed()`,
        messageExpression:
          '"the tenant " + variables.tenant + " cannot allow privileged pods; ask your administrator to label the namespace, or to list the tenant in the capsule setting privilegedTenants"',
      },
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
