/** A secret that a stack's configuration must have. */
import { secretKeysOf } from "../../addons/plan/own-secrets.ts";
import { secretReferences } from "../../config/plain-secrets.ts";
import type { ExpectedSecret } from "../../model/facts.ts";

export interface Expected extends Pick<ExpectedSecret, "configKey" | "description"> {
  /** The component that requires it: `the add-on proxmox-csi`. */
  neededBy: string;
  /** The Secret that receives the value. @default none */
  secret?: ExpectedSecret;
  /** Whether the value must be in base64. @default false */
  isBase64?: boolean;
}

export function neededBy(user: string, secrets: readonly ExpectedSecret[]): Expected[] {
  return secrets.flatMap((secret): Expected[] => {
    const { configKey, description, manifest } = secret;
    if (!manifest) return [{ configKey, description, neededBy: user, secret }];
    return secretKeysOf(manifest).map((key) => {
      const isBase64 = secretReferences(manifest.data).has(key);
      return { configKey: key, description: description + (isBase64 ? ", in base64" : ""), neededBy: user, isBase64 };
    });
  });
}
