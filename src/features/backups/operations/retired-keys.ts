/**
 * Tracks the backup keys that a stack must no longer use.
 * A key that a stack has dropped from `publicKey` is *retired*, because it can be stolen. The state remembers it, so that
 * an older checkout of the site cannot encrypt new backups for it.
 */
import { keysIn, type PublicKeys } from "../../../config/public-keys.ts";
import { valueAt } from "../../../config/schema-tree.ts";

type Outputs = Readonly<Record<string, unknown>>;

export interface KeySettings {
  publicKey: PublicKeys;
  allowRetiredKeys?: boolean;
}

export interface KeyHistory {
  deployed: string[];
  retired: string[];
}

/** @param outputs of `shared` or of a cluster */
export function historyIn(outputs: Outputs): KeyHistory {
  const deployed = outputs.publicKeys ?? valueAt(outputs, ["backupStore", "publicKey"]);
  return { deployed: keysIn(deployed as PublicKeys), retired: keysIn(outputs.retiredKeys as PublicKeys) };
}

/** Returns the retired keys after an `up`. A stack without backups retires none. */
export function retiredAfter({ deployed, retired }: KeyHistory, settings?: KeySettings): string[] {
  const wanted = keysIn(settings?.publicKey);
  return settings ? keysIn([...retired, ...deployed]).filter((key) => !wanted.includes(key)) : retired;
}

/** Returns why settings must not be used; undefined if they have no retired key. */
export function retiredProblem(retired: readonly string[], settings?: KeySettings): string | undefined {
  const found = keysIn(settings?.publicKey).filter((key) => retired.includes(key));
  if (found.length === 0 || settings?.allowRetiredKeys) return undefined;
  return (
    `publicKey has the retired key ${found.join(", ")}, so this checkout is probably old; run \`git pull\`, or to use ` +
    "the key again, set `allowRetiredKeys: true` beside it for one `up`"
  );
}
