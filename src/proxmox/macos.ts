/**
 * Hints for connections from a Mac. They follow documentation and reports, and have not been tested on a Mac.
 * Source: Apple's `security add-trusted-cert`, as others document it; github.com/microsoft/vscode/issues/228862.
 */

/**
 * Since macOS 15, a program without the permission "Local Network" gets EHOSTUNREACH. Returns a hint to append to that
 * error.
 */
export function localNetworkHint(code: string | undefined): string {
  if (process.platform !== "darwin" || code !== "EHOSTUNREACH") return "";
  return '; your terminal may lack the permission "Local Network" (System Settings > Privacy & Security)';
}

/** Returns the lines that make macOS trust the authority of a host. */
export function keychainSteps(host: string): string[] {
  return [
    "On macOS, Orrery only trusts the authorities in the keychain. Add that of the host, then run init again:",
    `  ssh root@${host} cat /etc/pve/pve-root-ca.pem > pve-root-ca.pem`,
    "  sudo security add-trusted-cert -d -r trustRoot -k /Library/Keychains/System.keychain pve-root-ca.pem",
    "These steps are from Apple's and others' documentation: node_modules/orrery/docs/first-cluster.md#macos",
  ];
}
