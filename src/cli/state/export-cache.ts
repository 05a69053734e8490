/** Caches decrypted states. Most commands read a state several times, and decrypting it needs the slow Pulumi CLI. */
import { sha256 } from "../../util/checksums.ts";
import type { ExportedState } from "./format.ts";

/** The last export of each stack. */
const known = new Map<string, { checksum: string; text: string }>();

/**
 * Returns a state with its secrets in plain text. It is only decrypted again if the state or its key has changed.
 * @param encrypted the current state; undefined if only the CLI can read the backend
 * @param decrypt returns the output of `pulumi stack export --show-secrets`
 */
export async function decryptedState(
  { stack, key }: { stack: string; key: string | undefined },
  encrypted: ExportedState | undefined,
  decrypt: () => Promise<string>,
): Promise<ExportedState> {
  if (!encrypted) return JSON.parse(await decrypt());
  const checksum = sha256(JSON.stringify([key, encrypted]));
  const last = known.get(stack);
  const text = last?.checksum === checksum ? last.text : await decrypt();
  known.set(stack, { checksum, text });
  return JSON.parse(text);
}
