/** Finds the credentials and the first addresses for an import. */

import { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { isIP } from "node:net";
import { homedir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { UsageError } from "../../../cli/command-line/arguments.ts";
import { cliWithoutStack } from "../../../config/command-name.ts";
import { talosYaml } from "../../../config/go-yaml.ts";
import { EncodingError, readText } from "../../../config/text-file.ts";
import { shellWord } from "../../../model/shell-word.ts";

interface TalosContext {
  endpoints?: string[];
  nodes?: string[];
  ca?: string;
  crt?: string;
  key?: string;
}

/** Returns the file that `talosctl` uses by default. */
export function usualTalosconfig(): string {
  return process.env.TALOSCONFIG || join(homedir(), ".talos", "config");
}

/**
 * Returns a talosconfig with one context: that with the name of the cluster, or the current one.
 * @param saved file that an earlier `up` has written
 * @throws UsageError without the content of the file
 */
export function readTalosconfig(cluster: string, given: string | undefined, saved: string) {
  const path = given ?? (existsSync(saved) ? saved : usualTalosconfig());
  const hint = "name the cluster's talosconfig with --talosconfig";
  if (!existsSync(path)) throw new UsageError(`${path} does not exist; ${hint}`);
  const { context, contexts } = contentOf(path);
  const names = Object.keys(contexts ?? {});
  const name = names.includes(cluster) ? cluster : String(context ?? "");
  if (names.length > 0 && !names.includes(name)) {
    const select = `${cliWithoutStack("talosctl")} --talosconfig ${shellWord(path)} config context <name>`;
    throw new UsageError(`${path} has no current context; select one of ${names.join(", ")} with: ${select}`);
  }
  const { endpoints, nodes, ca, crt, key } = contexts?.[name] ?? {};
  if (!ca || !crt || !key) throw new UsageError(`${path} is not a talosconfig with a client certificate; ${hint}`);
  const problem = certificateProblem(crt, cluster || name);
  if (problem) throw new Error(`the client certificate in ${path} ${problem}`);
  const withoutPort = (address: string) =>
    isIP(address) ? address : address.replace(/:\d+$/, "").replace(/^\[|\]$/g, "");
  return {
    context: name,
    otherContexts: names.filter((each) => each !== name),
    text: talosYaml({ context: name, contexts: { [name]: { ca, crt, key } } }),
    addresses: [...new Set([endpoints ?? [], nodes ?? []].flat().map(String).map(withoutPort))],
  };
}

/** Nodes refuse such a certificate during the TLS handshake, like one of another cluster. */
function certificateProblem(crt: string, cluster: string): string | undefined {
  let end: Date;
  try {
    end = new X509Certificate(Buffer.from(crt, "base64")).validToDate;
  } catch {
    return "cannot be read; if the file is encrypted, decrypt it first";
  }
  if (end.getTime() > Date.now()) return undefined;
  const options = `${cluster} https://localhost:6443 --with-secrets secrets.yaml --output-types talosconfig --output new.talosconfig`;
  return [
    `expired on ${end.toISOString().slice(0, 10)}; issue a new one from the cluster's secrets, and try again with --talosconfig and --node:`,
    `talosctl: ${cliWithoutStack("talosctl")} gen config ${options}`,
    "talhelper: talhelper genconfig",
    "topf: topf talosconfig > new.talosconfig",
    "Terraform, or only a machine configuration: docs/import.md#an-expired-talosconfig",
  ].join("\n  ");
}

function contentOf(path: string): { context?: string; contexts?: Record<string, TalosContext | undefined> } {
  try {
    return parse(readText(path), { logLevel: "error" }) ?? {};
  } catch (error) {
    if (error instanceof EncodingError) throw error;
    return {};
  }
}
