/**
 * Recognizes secrets by the names of their keys, in stack files, previews, imports and support bundles. The patterns go
 * from `certain` to `possible`, and each level includes the one before it. A false positive in `certain` refuses a
 * valid stack file, so add new names to the later patterns.
 */

const certain =
  /^(.*[-_.])?(.*password|passwd|passphrase|token|(api|auth|access|admin|bearer|bot|refresh|root|session|tunnel)[-_]?token|(api|auth|private|preshared)[-_]?key|secret[-_]?access[-_]?key|client[-_]?secret|authorization)$/i;

const likely = /token|secret[-_]?(id|key)|(api|auth|access|license)[-_]?key|(client|role)[-_]?id/i;

/** Excludes `authoritySecret` and `existingSecret`, whose values are only the names of Kubernetes Secrets. */
const likelyEnd =
  /((?<!authority|existing)secret|credentials?|(?<!by|com)pass|passwd|passphrase|private-?key|pwd|psk|ticket|signature|_key(_id)?)$/i;

const possible = /passw|passphrase|secret|token|credential|private|(api|auth|access|license)[-_]?key/i;

/** Returns whether a stack file must not give this key a plain value: `password`, `apiToken`. */
export function isSecretName(key: string): boolean {
  // Only the end decides, and the expression is slow for long texts.
  return certain.test(key.slice(-64));
}

/** Like {@link isSecretName}, but also true for likely names such as `DB_PASS`. False for `tokenSeconds`. */
export function endsWithSecretName(key: string): boolean {
  return isSecretName(key) || likelyEnd.test(key);
}

/** Returns whether the value of a key must not be printed or written to a file. True even for `tokenId`. */
export function canContainSecret(key: string): boolean {
  return endsWithSecretName(key) || likely.test(key);
}

/** Further keys with secret values: `orrery:<name>` keys, secrets of add-ons, and misspellings of `password`. */
const misplaced = /^orrery:(?!(cluster|shared)$)|pas+w[or]*d$|(unseal|master|encryption|router)[-_]?key|pingurl/i;

/** Returns whether an error must not repeat anything below a key. */
export function hidesValues(key: string): boolean {
  return canContainSecret(key) || misplaced.test(key);
}

const propertyEnd =
  /(file|path|dir|name|namespace|ref|ur[il]|endpoint|audiences?|issuer|type|method|ttl|seconds|timeout|duration|interval|lifetime|expir[a-z]+|key[-_]?id|public[-_]?key)$/i;

/** A boolean, a reference to a variable, or the path of a key file. */
const plainValue = /^(true|false|\$\(\w+\)|\$\{\w+\}|\/[\w./-]+\.(key|pem|json))$/;

/** Returns whether a setting only describes a secret: `tokenSeconds`, `--token-file`, `--tls-key=/tls/tls.key`. */
export function describesSecret(key: string, value: string): boolean {
  return propertyEnd.test(key) || plainValue.test(value);
}

/** Returns whether a free text, such as a script, names a secret or assigns one. */
export function mentionsSecret(text: string): boolean {
  const assigned = [...text.matchAll(/(?<![\w.-])([\w.-]+)["']?[ \t]*[:=]/g)];
  return possible.test(text) || assigned.some(([, name = ""]) => canContainSecret(name));
}
