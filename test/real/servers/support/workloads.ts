/** Checks of objects by a Kubernetes API without kubelets. */

import type { Yaml } from "../../../../lab/talos/interface.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import type { Servers } from "../servers.ts";

/** Throws unless the API admits the objects and the pods of their workloads. It stores nothing. */
export function assertAdmitted(servers: Servers, objects: readonly KubernetesObject[], namespace: string): void {
  const pods = objects
    .filter(({ kind }) => /^(Deployment|StatefulSet|DaemonSet|Job)$/.test(kind))
    .map(({ metadata: { name }, spec }) => ({
      apiVersion: "v1",
      kind: "Pod",
      ...(spec as Yaml).template,
      metadata: { name },
    }));
  const items = [...objects, ...pods].map((each) => ({ ...each, metadata: { namespace, ...each.metadata } }));
  const stream = items.map((each) => JSON.stringify(each)).join("\n");
  const flags = ["--server-side", "--validate=false", "--force-conflicts", "--dry-run=server"];
  servers.run(["kubectl", "apply", ...flags, "-f", "-"], {}, stream);
}
