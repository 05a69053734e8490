/**
 * Allows the pods that back up and restore the user's data to reach the bucket, which network-policies would deny.
 * Source: github.com/backube/volsync: internal/controller/utils/labels.go; github.com/cloudnative-pg/cloudnative-pg:
 * pkg/specs/jobs.go: labels of the pods.
 */
import { isIP } from "node:net";
import type { AddonPlan, KubernetesObject } from "../../../addons/addon.ts";
import { withContent } from "../../../addons/plan/addon-content.ts";
import type { BackupItem } from "../operations/data/types.ts";

const podLabels = {
  volume: { key: "app.kubernetes.io/created-by", operator: "In", values: ["volsync"] },
  // A restore beside the original has another name.
  database: { key: "cnpg.io/cluster", operator: "Exists" },
};

export function withBucketPolicies(addons: AddonPlan[], items: readonly BackupItem[], endpoint: string): AddonPlan[] {
  const policies = policiesOf(items, new URL(endpoint));
  return withContent(addons, "network-policies", ({ objects }) => ({ objects: [...objects, ...policies] }));
}

function policiesOf(items: readonly BackupItem[], { hostname, port, protocol }: URL): KubernetesObject[] {
  const host = hostname.replace(/^\[|\]$/g, "");
  // Clients of Amazon's service put the bucket, and `dualstack`, into the name.
  const names = host.endsWith(".amazonaws.com")
    ? ["*.*", "*.*.*", "*.*.*.*"].map((start) => ({ matchPattern: `${start}.amazonaws.com` }))
    : [{ matchPattern: `*.${host}` }];
  const target = isIP(host)
    ? { toCIDR: [`${host}/${isIP(host) === 4 ? 32 : 128}`] }
    : { toFQDNs: [{ matchName: host }, ...names] };
  const toPorts = [{ ports: [{ port: port || (protocol === "https:" ? "443" : "80"), protocol: "TCP" }] }];
  return Object.entries(podLabels).flatMap(([kind, label]): KubernetesObject[] => {
    const values = [
      ...new Set(items.filter((item) => item.kind === kind && !item.addon).map(({ namespace }) => namespace)),
    ];
    if (values.length === 0) return [];
    const spec = {
      description: `allows the backups of ${kind}s to reach their bucket`,
      endpointSelector: {
        matchExpressions: [{ key: "k8s:io.kubernetes.pod.namespace", operator: "In", values }, label],
      },
      enableDefaultDeny: { ingress: false, egress: false },
      egress: [{ ...target, toPorts }],
    };
    return [
      {
        apiVersion: "cilium.io/v2",
        kind: "CiliumClusterwideNetworkPolicy",
        metadata: { name: `${kind}-backups` },
        spec,
      },
    ];
  });
}
