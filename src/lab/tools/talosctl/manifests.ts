import { parseAllDocuments } from "yaml";
import type { TalosApi } from "../../talos/api.ts";
import type { Machine } from "../../talos/state.ts";

/**
 * Returns the names and URLs of the manifests that a control plane has loaded, without Talos' own.
 * Source: github.com/siderolabs/talos, v1.11.6 and 1.14: internal/app/machined/pkg/controllers/k8s/control_plane.go.
 */
export function loadedManifests(api: TalosApi, machine: Machine): string[] {
  if (machine.active?.role !== "controlplane") return [];
  return parseAllDocuments(api.activeConfiguration(machine) ?? "").flatMap((document) => {
    const { kind, name, cluster } = document.toJS() ?? {};
    if (kind === "KubeExternalManifestConfig" || kind === "KubeInlineManifestConfig") return [name];
    return [
      ...(cluster?.network?.cni?.urls ?? []),
      ...(cluster?.externalCloudProvider?.manifests ?? []),
      ...(cluster?.extraManifests ?? []),
      ...(cluster?.inlineManifests ?? []).map((each: { name: string }) => each.name),
    ];
  });
}
