/** Gives a new site its tokens for Proxmox VE, or the steps that create them. */
import { orrery } from "../../config/command-name.ts";
import { hostOfEndpoint } from "../../model/endpoint.ts";
import { messageOf } from "../../model/message.ts";
import { shellWord } from "../../model/shell-word.ts";
import { hasCredentials, tokenSource, tokenVariable, type Variables } from "../../proxmox/credentials.ts";
import { proxmoxFailedWith } from "../../proxmox/errors.ts";
import type { Dialog } from "../command-line/dialog.ts";
import type { Planned } from "../doctor/findings.ts";
import { partOf } from "../doctor/groups.ts";
import type { Need } from "../doctor/missing-privileges.ts";
import { createToken, ownUser } from "../tokens/create.ts";
import { endpointOf } from "./connect.ts";
import type { Endpoint } from "./endpoints.ts";

interface Access {
  /** Certificates to trust, as PEM. */
  authorities: string;
  /** Tokens to save, by their variable. */
  tokens: Record<string, string>;
  /** Commands that the user must run first. */
  steps: string[];
  /** Lines for the summary. */
  notes: string[];
}

/** @param needsOf returns the privileges for the part of the site that is at one endpoint */
export async function accessFor(
  used: Endpoint[],
  planned: Planned,
  needsOf: (part: Planned) => Need[],
  dialog: Dialog,
  env: Variables,
): Promise<Access> {
  const { pool } = planned.files.shared.proxmox;
  const tokens: Record<string, string> = {};
  const steps: string[] = [];
  const replaced: string[] = [];
  for (const endpoint of used) {
    const hosts = endpoint.found.hosts
      .map(({ name }) => name)
      .filter((name) => name in planned.files.shared.proxmox.hosts);
    const variable = used.length > 1 ? tokenVariable(hosts[0] ?? "") : "PROXMOX_VE_API_TOKEN";
    const { token, step } = await tokenFor(endpoint, pool, needsOf(partOf(planned, { hosts })), dialog);
    if (step) steps.push(step);
    if (token && token === env[tokenSource({ hosts }, env) ?? "PROXMOX_VE_API_TOKEN"]) continue;
    if (token) tokens[variable] = token;
    else steps.push(`export ${variable}='<user>!<token>=<secret>'`);
    replaced.push(...hosts.map(tokenVariable).filter((name) => name !== variable));
  }
  const authorities = used.map(({ authority = "" }) => authority).join("");
  steps.unshift(...overridingVariables(used, [...Object.keys(tokens), ...replaced], env));
  return { authorities, tokens, steps, notes: certificateNotes(used) };
}

function certificateNotes(used: Endpoint[]): string[] {
  const unverified = used.filter(({ needsVariable }) => needsVariable).map(({ endpoint }) => endpoint);
  if (unverified.length === 0) return [];
  return [
    `The certificate of ${unverified.join(", ")} was not verified, because PROXMOX_VE_INSECURE is set. The site does not store that.`,
    "Later commands also need PROXMOX_VE_INSECURE, until you trust the hosts: node_modules/orrery/docs/first-cluster.md#certificates",
  ];
}

/** Returns a pool in which all tokens can create VMs, or `none` if they need none. */
export async function poolFor(endpoints: Endpoint[]): Promise<string> {
  const kept = endpoints.filter(({ createsToken, token }) => token && !createsToken);
  for (const pool of ["orrery", "none", ...(kept[0]?.found.pools ?? [])]) {
    const isUsable = async ({ permissions, found }: Endpoint) =>
      (pool === "none" || found.pools.includes(pool)) &&
      (await permissions.missing(["VM.Allocate"], pool === "none" ? "/vms" : `/pool/${pool}`)).length === 0;
    if ((await Promise.all(kept.map(isUsable))).every(Boolean)) return pool;
  }
  return "orrery";
}

/** Returns the token for an endpoint, and the command that the user must run if it is missing or lacks privileges. */
async function tokenFor(
  endpoint: Endpoint,
  pool: string | undefined,
  needs: Need[],
  { tell }: Dialog,
): Promise<{ token?: string; step?: string }> {
  const { api, token, account, permissions, found, endpoint: url } = endpoint;
  const onHost = (command: string): string => `${command} | ssh root@${hostOfEndpoint(url)} sh`;
  if (endpoint.createsToken) {
    const created = await createToken(api, needs, pool).catch((error: unknown) => {
      if (proxmoxFailedWith(error, "token-needs-expiry")) return undefined;
      throw new Error(`cannot create the token at ${url}: ${messageOf(error)}; no file was written, so run init again`);
    });
    if (!created) {
      tell(`The token policy at ${url} requires an expiration date, so you must create the token yourself.`);
      return { step: onHost(orrery("tokens")) };
    }
    tell(`Created the token ${created.replace(/=.*/, "")} at ${url}.`);
    return { token: created };
  }
  const lacks = await permissions.check(needs.filter(({ isLater }) => !isLater));
  if (token && lacks.length === 0 && (pool === undefined || found.pools.includes(pool))) return { token };
  // The token of another user, such as one that may only read, must not get more privileges.
  const own = account.startsWith(`${ownUser}!`) ? token : undefined;
  const command = orrery(own ? `tokens --token-id ${shellWord(account)}` : "tokens");
  return { token: own, step: onHost(command) };
}

/** Returns a command that removes the variables which would take precedence over what `init` saves. */
function overridingVariables(used: Endpoint[], tokenVariables: string[], env: Variables): string[] {
  const isOther = used.length === 1 && endpointOf(env.PROXMOX_VE_ENDPOINT ?? "") !== used[0]?.endpoint;
  const names = [
    ...(isOther ? ["PROXMOX_VE_ENDPOINT"] : []),
    ...tokenVariables,
    ...(tokenVariables.includes("PROXMOX_VE_API_TOKEN") && hasCredentials(env)
      ? ["PROXMOX_VE_PASSWORD", "PROXMOX_VE_AUTH_TICKET"]
      : []),
  ].filter((name) => env[name]);
  return names.length > 0 ? [`unset ${names.join(" ")}`] : [];
}
