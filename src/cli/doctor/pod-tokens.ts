import type { ClusterPlan } from "../../program/plan/plan.ts";
import { expectedSecrets } from "../../program/plan/secrets.ts";
import { volumeStorages } from "../../program/plan/volume-storages.ts";
import { doctorParts } from "./doctor.ts";
import { type Members, type PodToken, type TokenUse, volumeNeeds } from "./token-needs.ts";

/** Returns the tokens of a stack that pods use: that of the add-on proxmox-csi, and those of features. */
export function tokensOf(plan: ClusterPlan): PodToken[] {
  const vms = plan.facts.nodes.flatMap(({ vm }) => vm ?? []);
  const ids = vms.map(({ vmId }) => vmId).join("|");
  const nodes: Members = { kind: "nodes", pool: plan.shared.proxmox.pool, ids, tags: [] };
  const uses: Record<string, TokenUse> = {
    proxmoxCsiToken: { needs: volumeNeeds([nodes], volumeStorages(plan)), reached: [nodes], host: vms[0]?.host },
  };
  for (const part of doctorParts()) Object.assign(uses, part.podTokens?.(plan));
  const expected = new Map(expectedSecrets(plan).map(({ configKey, secret }) => [configKey, secret?.tokenId]));
  return [...expected].flatMap(([key, account]) => (account && uses[key] ? { key, account, ...uses[key] } : []));
}
