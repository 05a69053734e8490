import { documentsOf } from "../../../talos/config/configuration-diff.ts";
import type { TalosApi } from "../../talos/api.ts";
import { TalosError } from "../../talos/errors.ts";
import type { Machine } from "../../talos/state.ts";
import { lastOf, listOf, type Parsed } from "../flags.ts";
import { notSimulated, type ToolCall, ToolFailure } from "../tool.ts";
import { requireRole } from "./roles.ts";

/** Connection to the node of a command, with the address in the command. */
export interface Session {
  node: string;
  machine: Machine;
}

interface Context {
  endpoints?: string[];
  nodes?: string[];
  ca?: string;
  crt?: string;
  key?: string;
}

/**
 * Connects to the node of a command through the first available endpoint. Flags override the talosconfig.
 * @throws ToolFailure if the talosconfig is missing or has no endpoint
 */
export function connect(api: TalosApi, call: ToolCall, parsed: Parsed): Session {
  const { insecure } = parsed.switches;
  const context = insecure ? {} : contextOf(call, parsed);
  const listed = (name: "endpoints" | "nodes") => {
    const flags = listOf(parsed, name);
    return flags.length > 0 ? flags : (context[name] ?? []);
  };
  const endpoints = listed("endpoints");
  const endpoint = endpoints.find((address) => api.machines.at(address)) ?? endpoints[0] ?? "";
  const [node = endpoint, ...others] = listed("nodes");
  if (others.length > 0) throw notSimulated("talosctl", "for several nodes", "run it for one node at a time");
  if (insecure) return { node, machine: api.connectInsecure(node) };
  if (endpoint === "") throw new ToolFailure("error constructing client: failed to determine endpoints");
  const { ca = "", crt = "", key = "" } = context;
  const machine = api.connect(endpoint, node, { caCertificate: ca, clientCertificate: crt, clientKey: key });
  requireRole(crt, parsed.words);
  return { node, machine };
}

function contextOf(call: ToolCall, parsed: Parsed): Context {
  const path = lastOf(parsed, "talosconfig") ?? call.env.TALOSCONFIG ?? `${call.env.HOME ?? ""}/.talos/config`;
  const text = call.files[path];
  if (text === undefined)
    throw new ToolFailure(`error opening config file "${path}": open ${path}: no such file or directory`);
  const [config] = documentsOf(text) as { context?: string; contexts?: Record<string, Context> }[];
  const { context = "", contexts } = config ?? {};
  const found = contexts?.[context];
  if (!found) throw new ToolFailure(`failed to resolve config context: context "${context}" not found in config`);
  return found;
}

/** Adds the command's context to an API error. */
export function explain<T>(what: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof TalosError) || what === "") throw error;
    throw new ToolFailure(`${what}: ${error.message}`);
  }
}
