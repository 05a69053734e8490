/**
 * The admission policy for the Secret that an administrator writes for a cluster without an entry in the stack file.
 * Without the key `insecure`, Cluster API sends the token to a server whose certificate it does not verify.
 * Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: pkg/scope/cluster.go (`setupProxmoxClient`).
 */
import { clusterLabel } from "../../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";

const apiVersion = "admissionregistration.k8s.io/v1";
const name = "orrery-proxmox-credentials";

export function credentialsPolicy(): KubernetesObject[] {
  const spec = {
    failurePolicy: "Fail",
    matchConstraints: {
      resourceRules: [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["secrets"] }],
      // The stack file decides for Orrery's own Secrets, and a recovery must be able to create them before it has.
      objectSelector: { matchExpressions: [{ key: clusterLabel, operator: "DoesNotExist" }] },
    },
    matchConditions: [
      {
        name: "credentials",
        expression: `object.metadata.?name.orValue("") == request.namespace + "-proxmox" && has(object.data) && ["url", "token", "secret"].all(key, key in object.data)`,
      },
    ],
    validations: [
      {
        expression: '"insecure" in object.data',
        message:
          'without the key insecure, Cluster API does not verify the certificate of Proxmox VE; add insecure: "false", and root_ca for a private CA, or insecure: "true" to skip that',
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
