/** Controllers that run inside a downstream cluster, for its applications. */
import type { Repositories } from "../../git/repositories.ts";
import type { KubernetesObject, RunningNode } from "../../talos/interface.ts";
import { sign } from "../../vault/openbao.ts";
import type { ClusterApi } from "../api.ts";
import { issueClusterCa } from "../cert-manager.ts";
import { defaultClass } from "../chart-storage.ts";
import { runCrossplane } from "../crossplane/crossplane.ts";
import { runDatabases } from "../databases.ts";
import { makeSecrets } from "../external-secrets.ts";
import { condition } from "../fields.ts";
import { syncFromGit } from "../gitops/argocd.ts";
import { applyFromGit } from "../gitops/flux.ts";
import { runLonghorn } from "../longhorn.ts";
import { runStatefulSets } from "../stateful-sets.ts";
import { provisionVolumes, storageNodes } from "../volumes.ts";
import { hasMachineLoop, runServices } from "./services.ts";

export function runInside(
  home: ClusterApi,
  api: ClusterApi,
  { cluster, nodes }: { cluster: string; nodes: RunningNode[] },
  repositories?: Repositories,
): void {
  runServices(home, api, cluster);
  makeSecrets(api);
  if (repositories) applyFromGit(api, repositories);
  syncFromGit(api, repositories, () => undefined);
  issueCertificates(api);
  if (api.runs("DaemonSet.apps/kube-system/harvester-csi-driver")) addHarvesterClass(api);
  // Source: github.com/sergelogvinov/proxmox-csi-plugin, v0.19.1: pkg/csi/node.go: nodes need a region and a zone.
  const plugin = "Deployment.apps/csi-proxmox/proxmox-csi-plugin-controller";
  const canProvision = !api.state.workloads[plugin] || (api.runs(plugin) && hasMachineLoop(home, cluster, "REGION"));
  runStatefulSets(api, nodes);
  issueClusterCa(api);
  // Its classes wait for the first pod of a claim, which cannot run on a control plane that only has system pods.
  if (canProvision && storageNodes(nodes).length > 0) provisionVolumes(api, nodes);
  runDatabases(api);
  runLonghorn(api, nodes);
  runCrossplane(api);
}

/** Reports the certificates of issuers that log in to OpenBAO or Vault with a service account. */
function issueCertificates(api: ClusterApi): void {
  if (!api.runs("Deployment.apps/cert-manager/cert-manager")) return;
  for (const certificate of api.all("certificates.cert-manager.io")) {
    const { issuerRef, dnsNames = [] } = certificate.spec;
    const { vault } = api.get("cert-manager.io/v1", "ClusterIssuer", issuerRef.name)?.spec ?? {};
    if (!vault?.auth.kubernetes) continue;
    try {
      sign(api, vault, dnsNames);
      api.setStatus(certificate, { conditions: [condition("Ready", true)] });
    } catch (error) {
      api.setStatus(certificate, { conditions: [condition("Ready", false, { message: (error as Error).message })] });
    }
  }
}

/** The driver only works with a kubeconfig for Harvester. Source: harvester/charts, harvester-csi-driver 0.1.31. */
function addHarvesterClass(api: ClusterApi): void {
  const metadata = { name: "harvester", annotations: { [defaultClass]: "true" } };
  const fields = { provisioner: "driver.harvesterhci.io", reclaimPolicy: "Delete" };
  const object: KubernetesObject = { apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata, ...fields };
  if (!api.live(object) && api.get("v1", "Secret", "harvester-cloud-config", "kube-system")) api.create(object);
}
