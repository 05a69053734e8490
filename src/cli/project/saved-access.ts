/** The tokens and the certificate authorities of Proxmox VE that `init` has saved for a site. */

import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseEnv } from "node:util";
import { readText } from "../../config/text-file.ts";
import { hasCredentials, type Variables } from "../../proxmox/credentials.ts";
import { writeAtomically } from "../../util/write-atomically.ts";
import { foldersOf } from "./folders.ts";

export const tokensFile = ".orrery/tokens.env";
/** Written by `recover` for a backend other than the local one. */
export const passphraseFile = ".orrery/passphrase";
export const authoritiesFile = "proxmox-ca.pem";

/** The system CA bundles of Debian, Fedora, openSUSE and Alpine. */
const systemBundles = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
  "/etc/ssl/ca-bundle.pem",
  "/etc/ssl/cert.pem",
];

/** @param variable that the token replaces */
export function saveToken(project: string, variable: string, token: string): void {
  const file = join(project, tokensFile);
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  const tokens = Object.entries({ ...savedTokens(project), [variable]: token });
  writeAtomically(file, tokens.map(([name, value]) => `${name}='${value}'\n`).join(""), 0o600);
}

export function savedTokens(project: string): Variables {
  const file = join(project, tokensFile);
  const saved = existsSync(file) ? parseEnv(readText(file)) : {};
  return Object.fromEntries(Object.entries(saved).filter(([name]) => name.startsWith("PROXMOX_VE_API_TOKEN")));
}

/** Sets the variables for the saved tokens, passphrase and authorities. Credentials in the environment take precedence. */
export function useSavedAccess(project: string, env: NodeJS.ProcessEnv = process.env): void {
  for (const [name, token] of Object.entries(savedTokens(project))) {
    if (name !== "PROXMOX_VE_API_TOKEN" || !hasCredentials(env)) env[name] ||= token;
  }
  if (existsSync(join(project, passphraseFile)) && !existsSync(env.PULUMI_CONFIG_PASSPHRASE_FILE ?? "")) {
    env.PULUMI_CONFIG_PASSPHRASE_FILE = join(project, passphraseFile);
  }
  const [own, bundle] = [join(project, authoritiesFile), join(foldersOf(project, false).root, "authorities.pem")];
  if (!existsSync(own) || env.SSL_CERT_FILE === bundle) return;
  // The Proxmox provider has no setting for a CA. Go and Node.js read `SSL_CERT_FILE` instead of the system's bundle.
  const system = [env.SSL_CERT_FILE ?? "", ...systemBundles].filter((file) => existsSync(file)).slice(0, 1);
  mkdirSync(dirname(bundle), { recursive: true, mode: 0o700 });
  writeAtomically(bundle, [...system.map((file) => readFileSync(file, "utf8")), readText(own)].join("\n"), 0o600);
  env.SSL_CERT_FILE = bundle;
}

/** Returns whether saved authorities have an effect. On macOS, Go and Node.js only read the keychain. */
export function canSaveAuthorities(): boolean {
  return process.platform === "linux";
}
