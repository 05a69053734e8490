/**
 * The registries for which Talos writes a folder in /etc/cri/conf.d/hosts. Credentials are in another file.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/pkg/containers/cri/containerd/hosts.go.
 */
import { isObject } from "../../config/is-object.ts";
import { isDeletion, listAt, type Plain, settingAt } from "./patches/stack-patches.ts";

export interface RegistryHosts {
  /** By registry; `*` stands for all registries without their own entry. */
  mirrors: Map<string, { endpoints: string[]; skipFallback: boolean }>;
  /** TLS settings by host. */
  tls: Map<string, Plain>;
  /** Hosts for which the node has credentials. */
  logins: string[];
}

/** Returns the registries of a node with these patches. */
export function registryHostsOf(patches: readonly Plain[]): RegistryHosts {
  const merged = patches.map(registriesIn).reduce(applied, {});
  const entries = (path: string): [string, unknown][] => Object.entries(settingAt(merged, path) ?? {});
  // A document replaces the older key of the same registry.
  const mirrors = [...entries("older.mirrors"), ...entries("RegistryMirrorConfig")].map(([name, mirror]) => {
    const endpoints = listAt<unknown>(mirror, "endpoints").map((each) => String(settingAt(each, "url") ?? each));
    return [name, { endpoints, skipFallback: settingAt(mirror, "skipFallback") === true }] as const;
  });
  const older = entries("older.config").map(([name, config]): [string, unknown] => [name, settingAt(config, "tls")]);
  const tls = [...new Map([...older, ...entries("RegistryTLSConfig")])].filter(
    (entry): entry is [string, Plain] => isObject(entry[1]) && Object.values(entry[1]).some(Boolean),
  );
  const withAuth = entries("older.config").filter(([, config]) => settingAt(config, "auth"));
  const logins = [...withAuth, ...entries("RegistryAuthConfig")].map(([name]) => name);
  return { mirrors: new Map(mirrors), tls: new Map(tls), logins };
}

function registriesIn({ apiVersion: _, kind, name, ...content }: Plain): unknown {
  if (/^Registry(Mirror|TLS|Auth)Config$/.test(String(kind))) return { [String(kind)]: { [String(name)]: content } };
  return { older: settingAt(content, "machine.registries") };
}

function applied(before: unknown, patch: unknown): unknown {
  if (Array.isArray(before) && Array.isArray(patch)) return [...before, ...patch];
  if (!isObject(patch)) return patch ?? before;
  const entries = new Map(Object.entries(isObject(before) ? before : {}));
  for (const [key, value] of Object.entries(patch)) {
    if (isDeletion(value)) entries.delete(key);
    else entries.set(key, applied(entries.get(key), value));
  }
  return Object.fromEntries(entries);
}
