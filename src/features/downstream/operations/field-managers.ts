/**
 * Hands the fields of a cluster's objects over to another tool. The tool that applies an object owns its fields, even if
 * another tool applies the same fields later: a label that the new tool removes would stay. The old tool therefore gives
 * up its fields, which changes nothing as long as the new one has them too.
 * Source: kubernetes.io/docs/reference/using-api/server-side-apply (an apply without a field gives it up; a field
 * without owners is deleted); github.com/crossplane-contrib/provider-kubernetes, v1.2.1:
 * internal/controller/namespaced/object/object.go (its field managers begin with `provider-kubernetes/`);
 * github.com/pulumi/pulumi-kubernetes: provider/pkg/provider (those of Pulumi begin with `pulumi-kubernetes`).
 */

import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { listObjects } from "../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import type { NamespacedObject } from "../../../operations/clients/objects.ts";
import { withPrivateFile } from "../../../util/private-folder.ts";

/** Prefixes of the field managers' names. */
export const fieldManagers = { pulumi: "pulumi-kubernetes", crossplane: "provider-kubernetes/" } as const;

/** Removes the old owner from the fields of a cluster's objects that the new owner has already applied. */
export async function releaseFields(
  cluster: string,
  { from, to }: { from: string; to: string },
  kubeconfig: KubeconfigText,
): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  const release = async (): Promise<void> => {
    for (const type of [resourceTypes.cluster, resourceTypes.deployment]) {
      const objects = await listObjects<NamespacedObject>(
        kubectl,
        type,
        "--namespace",
        cluster,
        "--show-managed-fields",
      );
      for (const { apiVersion, kind, metadata } of objects) {
        const applied = (metadata.managedFields ?? []).filter(({ operation }) => operation === "Apply");
        const owners = applied.map(({ manager }) => manager);
        if (!owners.some((manager) => manager.startsWith(to))) continue;
        const { name, namespace } = metadata;
        const nothing = JSON.stringify({ apiVersion, kind, metadata: { name, namespace } });
        for (const manager of owners.filter((owner) => owner.startsWith(from))) {
          await withPrivateFile("nothing.json", nothing, (file) =>
            kubectl("apply", "--server-side", `--field-manager=${manager}`, "--filename", file),
          );
        }
      }
    }
  };
  await explained(`fields of the cluster ${cluster}`, release());
}
