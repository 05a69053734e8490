/** Opens the secrets of a saved state without a backend, so that `recover` can read the backups for its plan. */

import { decryptSaved } from "../../../../cli/backend/any-salt.ts";
import { decryptWithKey } from "../../../../cli/state/decrypt-secrets.ts";
import type { ExportedState } from "../../../../cli/state/format.ts";
import { saltOf } from "../../../../cli/state/passphrase.ts";
import { revealed } from "../../../../model/secret-marks.ts";
import type { RecoveryFile } from "./archive.ts";

/** The file has the secrets of other providers in plain text. @throws Error if its passphrase does not fit */
export async function revealedState(
  state: ExportedState,
  file: Pick<RecoveryFile, "isLab" | "passphrase">,
): Promise<ExportedState> {
  return revealed(await decryptedState(state, file));
}

/** Returns the state as an export with `--show-secrets` has it. */
export async function decryptedState(
  state: ExportedState,
  { isLab, passphrase }: Pick<RecoveryFile, "isLab" | "passphrase">,
): Promise<ExportedState> {
  const salt = saltOf(state);
  if (passphrase !== undefined && salt) return decryptSaved(state, passphrase, salt);
  const { encryptedkey } = (state.deployment?.secrets_providers as { state?: { encryptedkey?: string } })?.state ?? {};
  if (passphrase === undefined || !isLab || !encryptedkey) return structuredClone(state);
  const { dataKeyOf } = await import("../../../../lab/vault/transit.ts");
  return decryptWithKey(state, await dataKeyOf(Buffer.from(passphrase, "base64url"), encryptedkey));
}
