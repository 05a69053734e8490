/** The record in the state after `recover --new-keys`: the passwords of earlier backups, and the progress of that command. */
import { types } from "../../../model/resource-types.ts";
import type { StoredResources } from "../../../model/stored-resources.ts";

export interface EarlierKeys {
  /** The values that `snapshotPassword` has had, oldest first; secret. */
  passwords: string[];
  /** `deleting`: machines can still have the old keys. `building`: the state no longer has them. @default finished */
  step?: "deleting" | "building";
  /** Version in the old secrets, which decides the form of the machine configurations. @default that of a new cluster */
  firstTalos?: string;
  /** When the last step has begun, in ISO 8601. */
  time: string;
}

export const earlierKeysName = "earlier-keys";

export function earlierKeysIn(resources: StoredResources): EarlierKeys | undefined {
  return resources.outputsOf(types.earlierKeys) as EarlierKeys | undefined;
}

/** Returns the passwords of backups from before the new keys; none if the secrets of the state are encrypted. */
export function earlierPasswordsIn(resources: StoredResources): string[] {
  const passwords = earlierKeysIn(resources)?.passwords;
  return Array.isArray(passwords) ? passwords : [];
}
