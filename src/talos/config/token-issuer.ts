/**
 * Keeps service account tokens valid when the API endpoint changes. Talos uses the endpoint as the issuer and the
 * audience of service account tokens. The cluster keeps its first endpoint as the issuer, because during a rollout,
 * unchanged API servers would reject tokens from a new issuer, and before Talos 1.13 a server accepts only one. Both
 * endpoints become audiences, because a token only has to match one of them.
 * Source: github.com/siderolabs/talos, internal/app/machined/pkg/controllers/k8s: control_plane_static_pod.go in
 * v1.11.6 to v1.13.0, and control_plane_final.go in v1.14.1.
 */
import type { ClusterFacts, Deployed, NodePlan } from "../../model/facts.ts";
import { hasDocuments } from "./forms/versions.ts";
import { settingAt, stackPatches } from "./patches/stack-patches.ts";
import type { Patch, PatchContext } from "./types.ts";

const kind = "KubeServiceAccountConfig";

/** Returns the first endpoint of a cluster whose endpoint changes now, or has ever changed. */
export function keptIssuer(deployed: Deployed | undefined, endpoint: string): Pick<ClusterFacts, "tokenIssuer"> {
  const tokenIssuer = deployed?.tokenIssuer ?? (deployed?.endpoint === endpoint ? undefined : deployed?.endpoint);
  return tokenIssuer === undefined ? {} : { tokenIssuer };
}

export function tokenIssuerPatches({ facts, config }: PatchContext, node: NodePlan): Patch[] {
  const { endpoint } = facts.addresses;
  const { tokenIssuer = endpoint, configurationVersion = facts.release.talos } = facts;
  if (node.role === "worker" || tokenIssuer === endpoint) return [];
  const audiences = [tokenIssuer, endpoint];
  if (!hasDocuments(configurationVersion)) {
    const extraArgs = { "api-audiences": audiences.join(), "service-account-issuer": tokenIssuer };
    return [{ cluster: { apiServer: { extraArgs } } }];
  }
  // In the document, the audience follows the issuer, so neither depends on the endpoint.
  const hasOwn = stackPatches(config, node).some(
    ({ content }) => content.kind === kind && settingAt(content, "issuer.issuerURL") !== undefined,
  );
  return hasOwn ? [] : [{ apiVersion: "v1alpha1", kind, issuer: { issuerURL: tokenIssuer }, accepted: { audiences } }];
}
