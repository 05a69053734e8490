/** Asks the user and the hosts for everything that a new site needs. It writes no file. */

import { orrery } from "../../config/command-name.ts";
import { hasCredentials, tokenSource, tokenVariable, type Variables } from "../../machines/proxmox/credentials.ts";
import { proxmoxFailedWith } from "../../machines/proxmox/errors.ts";
import { hostOfEndpoint } from "../../model/endpoint.ts";
import { messageOf } from "../../model/message.ts";
import { shellWord } from "../../model/shell-word.ts";
import { UsageError } from "../command-line/arguments.ts";
import type { Dialog } from "../command-line/dialog.ts";
import { type Planned, plannedVms } from "../doctor/findings.ts";
import { partOf } from "../doctor/groups.ts";
import { ownNeeds } from "../doctor/privileges.ts";
import { createToken, ownUser } from "../tokens/create.ts";
import { newest } from "../tokens/script.ts";
import { type Answers, completeAnswers, type Questions } from "./answers.ts";
import { memorySummary } from "./cluster-size.ts";
import { endpointOf } from "./connect.ts";
import { type AccessOptions, chooseEndpoints, type Endpoint, readEndpoints } from "./endpoints.ts";
import { type IsAnswering, isAnswering } from "./free-addresses.ts";
import { foundLayout } from "./layout.ts";
import { type Files, plannedSite, stackFilesFor } from "./new-site.ts";
import { choosePermanently, permanentSummary } from "./permanent-choices.ts";
import { chosenHosts, chosenNetworks, hasOnlyIpv6, ipv6Step, proposals } from "./proposals.ts";
import type { Survey } from "./survey.ts";

export interface NewSite {
  files: Files;
  isConnected: boolean;
  /** Whether it has no Proxmox VE host. @default false */
  isBareMetal?: boolean;
  /** Certificates to trust, as PEM. */
  authorities?: string;
  /** Tokens to save, by their variable. */
  tokens?: Record<string, string>;
  summary?: string[];
  /** Commands that the user must run before `up`. */
  steps: string[];
}

export async function interview(
  given: Answers,
  options: AccessOptions,
  dialog: Dialog,
  env: Variables = process.env,
  probe: IsAnswering = isAnswering,
): Promise<NewSite> {
  const urls = await chooseEndpoints(given, options, env, dialog);
  if (urls.length === 0) return withoutHosts(given, options, dialog);
  const all = await readEndpoints(urls, options, env, dialog);
  const found = joined(all.map((each) => each.found));
  const answers = await allAnswers(given, dialog, proposals(found, await poolFor(all), probe));
  const used = all.filter((each) => chosenHosts(each.found, answers).length > 0);
  const files = stackFilesFor(answers, foundLayout(answers, found, used));
  const planned = plannedSite(files, answers.cluster ?? "");

  // The hosts only change once the stack files are known to be valid.
  const tokens: Record<string, string> = {};
  const steps: string[] = [];
  const replaced: string[] = [];
  for (const endpoint of used) {
    const hosts = chosenHosts(endpoint.found, answers).map(({ name }) => name);
    const variable = used.length > 1 ? tokenVariable(hosts[0] ?? "") : "PROXMOX_VE_API_TOKEN";
    const { token, step } = await tokenFor(endpoint, partOf(planned, { hosts }), dialog);
    if (step) steps.push(step);
    if (token && token === env[tokenSource({ hosts }, env) ?? "PROXMOX_VE_API_TOKEN"]) continue;
    if (token) tokens[variable] = token;
    else steps.push(`export ${variable}='<user>!<token>=<secret>'`);
    replaced.push(...hosts.map(tokenVariable).filter((name) => name !== variable));
  }
  const authorities = used.map(({ authority = "" }) => authority).join("");
  steps.unshift(...overridingVariables(used, [...Object.keys(tokens), ...replaced], env));
  return { files, isConnected: true, authorities, tokens, steps, summary: summaryOf(planned, found, answers, used) };
}

async function allAnswers(given: Answers, dialog: Dialog, questions?: Questions): Promise<Answers> {
  const answers = await completeAnswers(given, dialog.ask, questions);
  return { ...answers, ...(await choosePermanently(given, "vms", dialog)) };
}

async function withoutHosts(given: Answers, options: AccessOptions, dialog: Dialog): Promise<NewSite> {
  const unused = (["fingerprint", "insecure", "create-token"] as const).find((key) =>
    [options[key]].flat().some(Boolean),
  );
  if (unused) throw new UsageError(`--${unused} requires --endpoint`);
  const steps = [
    `${orrery("tokens")} | ssh root@<host> sh`,
    "export PROXMOX_VE_ENDPOINT=https://<host>:8006 PROXMOX_VE_API_TOKEN='<user>!<token>=<secret>'",
  ];
  const answers = await allAnswers(given, dialog);
  const files = stackFilesFor(answers);
  const vms = plannedVms(plannedSite(files, answers.cluster ?? ""));
  return { files, isConnected: false, steps, summary: [memorySummary(vms), ...permanentSummary(answers), ""] };
}

function joined(surveys: Survey[]): Survey {
  return {
    hosts: surveys.flatMap(({ hosts }) => hosts),
    absent: surveys.flatMap(({ absent }) => absent),
    vmIds: surveys.flatMap(({ vmIds }) => vmIds),
    pools: surveys.flatMap(({ pools }) => pools),
    addresses: surveys.flatMap(({ addresses }) => addresses),
  };
}

/** Returns a pool in which all tokens can create VMs, or `none` if they need none. */
async function poolFor(endpoints: Endpoint[]): Promise<string> {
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
  planned: Planned,
  { tell }: Dialog,
): Promise<{ token?: string; step?: string }> {
  const { api, token, account, permissions, found, endpoint: url } = endpoint;
  const { pool } = planned.files.shared.proxmox;
  const needs = ownNeeds(planned, newest);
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

function summaryOf(planned: Planned, found: Survey, answers: Answers, used: Endpoint[]): string[] {
  const unverified = used.filter(({ needsVariable }) => needsVariable).map(({ endpoint }) => endpoint);
  const { cluster, network, vip, dhcp } = answers;
  const isTagKnown = network === "vlan" || chosenNetworks(found, answers).some(({ range }) => range === network);
  return [
    `Cluster ${cluster}${vip ? `, with its Kubernetes API at ${vip}` : ""}:`,
    ...plannedVms(planned).map(
      ({ node, host, cores, memoryMiB, disks }) =>
        `  ${node.name}  ${node.addresses[0]}  on ${host}: ${cores} cores, ${memoryMiB} MiB, ${disks[0]?.sizeGiB} GiB on ${disks[0]?.storage}`,
    ),
    memorySummary(plannedVms(planned)),
    ...permanentSummary(answers),
    ...(isTagKnown
      ? []
      : [`If ${network} needs a VLAN tag on the bridge, set network.vlanId in Pulumi.${cluster}.yaml.`]),
    ...(dhcp === "unknown" ? ["Make sure that your DHCP server does not give these addresses to other machines."] : []),
    ...(network === "vlan" && hasOnlyIpv6(found)
      ? [`Unless your router has this VLAN with IPv4 and IPv6, ${ipv6Step}`]
      : []),
    ...(unverified.length > 0
      ? [
          `The certificate of ${unverified.join(", ")} was not verified, because PROXMOX_VE_INSECURE is set. The site does not store that.`,
          "Later commands also need PROXMOX_VE_INSECURE, until you trust the hosts: node_modules/orrery/docs/first-cluster.md#certificates",
        ]
      : []),
    "",
  ];
}
