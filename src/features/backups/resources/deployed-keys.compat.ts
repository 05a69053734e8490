/** Recovers the history of the site's `publicKey` from the clusters, which alone recorded it until version 1.2. */
import type { StackFiles } from "../../../config/index.ts";
import { keysIn } from "../../../config/public-keys.ts";
import { clusterOutputsIn } from "../../../program/read/cluster-outputs.ts";
import { readStateOf } from "../../../program/read/read-state.ts";
import { historyIn, type KeyHistory } from "../operations/retired-keys.ts";
import { entryOf } from "../plan/settings.ts";

/** Completes the history of `shared` with the keys of the clusters that set none themselves. */
export async function withKeysOfClusters(history: KeyHistory, { shared, clusters }: StackFiles): Promise<KeyHistory> {
  if (history.deployed.length > 0 || !shared.backup) return history;
  const users = Object.entries(clusters).filter(([, config]) => entryOf(config).settings?.publicKey === undefined);
  const keys = users.map(async ([stack]) => historyIn(clusterOutputsIn(await readStateOf(stack))).deployed);
  return { ...history, deployed: keysIn((await Promise.all(keys)).flat()) };
}
