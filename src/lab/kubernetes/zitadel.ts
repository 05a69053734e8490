/** Source: github.com/zitadel/zitadel-charts, zitadel-9.34.0: charts/zitadel/templates/job_setup.yaml. */
import { randomUUID } from "node:crypto";
import { restoredAnnotation } from "../../model/annotated.ts";
import type { ClusterApi } from "./api.ts";

const keys = { "login-client": "pat", "iam-admin": "iam-admin.json", "iam-admin-pat": "pat" };

/** Creates the Secrets of the chart's set-up job, which has no tokens for a restored database. */
export function setUpZitadel(api: ClusterApi, namespace: string): void {
  const database = api.all("clusters.postgresql.cnpg.io").find(({ metadata }) => metadata.namespace === namespace);
  if (database?.spec.bootstrap?.recovery || database?.metadata.annotations?.[restoredAnnotation]) return;
  for (const [name, key] of Object.entries(keys)) {
    const labels = { "app.kubernetes.io/managed-by": "Zitadel" };
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name, namespace, labels } };
    if (!api.live(secret)) api.create({ ...secret, stringData: { [key]: randomUUID() } });
  }
}
