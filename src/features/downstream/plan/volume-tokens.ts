/** Decides which secret key has the token of proxmox-csi for each downstream cluster. Pure functions. */
import type { AddonPlan } from "../../../addons/addon.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { ExpectedSecret } from "../../../model/facts.ts";
import type { Delivered } from "../../../program/read/delivered.ts";
import { sourceName } from "../resources/services/secrets.ts";
import { downstreamKey } from "./secret-sources.ts";

const tokenKey = "proxmoxCsiToken";

type AddonsByCluster = Record<string, readonly AddonPlan[]>;

/**
 * Gives each cluster its own key if the clusters name several tokens. A cluster then keeps that key, because the key for
 * all clusters can still have the secret of a neighbor that was deleted.
 */
export function withOwnTokenKeys(addonsByCluster: AddonsByCluster, delivered: Delivered): AddonsByCluster {
  const secrets = Object.values(addonsByCluster).flatMap((addons) => addons.flatMap((addon) => addon.secrets));
  const tokens = new Set(secrets.filter(isToken).map(({ tokenId }) => tokenId));
  if (tokens.size === 0) return addonsByCluster;
  // A state has the Secrets of the keys, and a repository has the objects that push them.
  const sources = delivered().map(({ kind, metadata, spec }) =>
    kind === "Secret" ? metadata?.name : valueAt(spec, ["selector", "secret", "name"]),
  );
  const entries = Object.entries(addonsByCluster).map(([cluster, addons]) => {
    const configKey = `${tokenKey}-${cluster}`;
    if (tokens.size === 1 && !sources.includes(sourceName(downstreamKey(configKey)))) return [cluster, addons];
    const withKey = (secret: ExpectedSecret): ExpectedSecret => (isToken(secret) ? { ...secret, configKey } : secret);
    return [cluster, addons.map((addon) => ({ ...addon, secrets: addon.secrets.map(withKey) }))];
  });
  return Object.fromEntries(entries);
}

function isToken({ configKey }: ExpectedSecret): boolean {
  return configKey === tokenKey;
}
