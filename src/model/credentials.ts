/**
 * Thrown for a missing credential. With an empty text in its place, tools would report misleading errors, or use their
 * defaults.
 */

export class MissingCredential extends Error {}

/** An empty talosconfig, which gives access to no cluster. Without a file, `talosctl` would use `~/.talos/config`. */
export const noContexts = "contexts: {}\n";

/**
 * Returns a credential as text.
 * @param value from a state, where it might be missing or still encrypted
 * @param name such as `kubeconfig`
 * @throws MissingCredential unless the value is a text with content
 */
export function requireCredential(value: unknown, name: string): string {
  return typeof value === "string" && value !== "" ? value : missingCredential(name);
}

export function missingCredential(name: string): never {
  throw new MissingCredential(`the cluster's ${name} is not available`);
}
