import type { StackFiles } from "../../../config/index.ts";
import { keysIn } from "../../../config/public-keys.ts";
import { types } from "../../../model/resource-types.ts";
import type { StoredResources } from "../../../model/stored-resources.ts";
import { sharedStack } from "../../../program/names.ts";
import type { Outputs } from "../../../program/options.ts";
import { checkRetiredKeys } from "../guards/retired-keys.ts";
import { historyIn } from "../operations/retired-keys.ts";
import { withKeysOfClusters } from "./deployed-keys.compat.ts";

/** Refuses a retired key, and returns the outputs with the current and the retired keys of the site, or undefined. */
export async function keyOutputs(state: StoredResources, files: StackFiles): Promise<Outputs> {
  const { backup } = files.shared;
  const before = state.outputsOf(types.stack) ?? {};
  const history = await withKeysOfClusters(historyIn(before), files);
  const retiredKeys = await checkRetiredKeys(sharedStack, history, backup);
  const publicKeys = keysIn(backup?.publicKey ?? history.deployed);
  return {
    publicKeys: publicKeys.length > 0 ? publicKeys : undefined,
    retiredKeys: retiredKeys.length > 0 ? retiredKeys : undefined,
  };
}
