/** Finds the credentials and the first addresses for an import. */
import { existsSync, readFileSync } from "node:fs";
import { isIP } from "node:net";
import { homedir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { UsageError } from "../command-line/arguments.ts";

interface TalosContext {
  endpoints?: string[];
  nodes?: string[];
  ca?: string;
  crt?: string;
  key?: string;
}

/**
 * Returns a talosconfig with one context: that with the name of the cluster, or the current one.
 * @param saved file that an earlier `up` has written
 * @throws UsageError without the content of the file
 */
export function readTalosconfig(cluster: string, given: string | undefined, saved: string) {
  const usual = process.env.TALOSCONFIG || join(homedir(), ".talos", "config");
  const path = given ?? (existsSync(saved) ? saved : usual);
  const remedy = "name the cluster's talosconfig with --talosconfig";
  if (!existsSync(path)) throw new UsageError(`${path} does not exist; ${remedy}`);
  const { context, contexts } = contentOf(path);
  const name = contexts?.[cluster] ? cluster : (context ?? "");
  const { endpoints, nodes, ca, crt, key } = contexts?.[name] ?? {};
  if (!ca || !crt || !key) throw new UsageError(`${path} is not a talosconfig with a client certificate; ${remedy}`);
  const withoutPort = (address: string) =>
    isIP(address) ? address : address.replace(/:\d+$/, "").replace(/^\[|\]$/g, "");
  return {
    text: stringify({ context: name, contexts: { [name]: { ca, crt, key } } }),
    addresses: [...new Set([...(endpoints ?? []), ...(nodes ?? [])].map(String).map(withoutPort))],
  };
}

function contentOf(path: string): { context?: string; contexts?: Record<string, TalosContext | undefined> } {
  try {
    return parse(readFileSync(path, "utf8"), { logLevel: "error" }) ?? {};
  } catch {
    return {};
  }
}
