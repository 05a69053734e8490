/** Finds out which endpoints a new site has, and reads them. */
import { hasCredentials, type Variables } from "../../proxmox/credentials.ts";
import { UsageError } from "../command-line/arguments.ts";
import type { Dialog } from "../command-line/dialog.ts";
import { agrees } from "../command-line/dialog.ts";
import { Permissions } from "../doctor/missing-privileges.ts";
import { canCreateToken, ownUser } from "../tokens/create.ts";
import { type Answers, listOf } from "./answers.ts";
import { connect, endpointOf, type Session } from "./connect.ts";
import { type Survey, survey } from "./survey.ts";

/** The options of `init` for the connection. */
export interface AccessOptions {
  endpoint: string[];
  fingerprint: string[];
  insecure: boolean;
  "create-token": boolean;
}

export interface Endpoint extends Session {
  found: Survey;
  permissions: Permissions;
  createsToken: boolean;
}

/** Returns the URLs to connect to; none if the user describes the hosts instead. */
export async function chooseEndpoints(
  given: Answers,
  { endpoint, fingerprint, insecure, "create-token": createsToken }: AccessOptions,
  env: Variables,
  { ask, tell }: Dialog,
): Promise<string[]> {
  // The message omits the value, which can contain a password.
  const allowed = "none, or addresses such as 192.168.1.2 or https://pve01.example.net:8006";
  const parse = (text: string) => {
    const urls = listOf(text).map(endpointOf);
    return urls.every((url) => url !== undefined) ? [...new Set(urls)] : undefined;
  };
  if (endpoint.length === 0 && (given.hosts ?? given["shared-storages"]) !== undefined) return [];
  const needsHosts = [...endpoint, ...fingerprint, insecure, createsToken, given.dhcp, given.addresses].some(Boolean);
  const suggested = ((ask || needsHosts || hasCredentials(env)) && env.PROXMOX_VE_ENDPOINT) || "none";
  // A script can set these variables for later commands, and still expect files that only depend on the options of
  // `init`.
  if (!ask && !needsHosts && suggested !== "none") {
    tell(
      'warning: init uses default hosts; to read yours, delete the new Pulumi*.yaml files and add --endpoint "$PROXMOX_VE_ENDPOINT"',
    );
    return [];
  }
  let urls = parse(endpoint.join() || suggested);
  if (!urls) throw new UsageError(`${endpoint.length > 0 ? "--endpoint" : "PROXMOX_VE_ENDPOINT"} must be ${allowed}`);
  if (!ask || endpoint.length > 0) return urls;
  let question = "Addresses of your Proxmox VE hosts (one is enough for a Proxmox cluster), or none";
  do {
    urls = parse((await ask(`${question} [${suggested}]: `)).trim() || suggested);
    question = `  must be ${allowed}`;
  } while (!urls);
  return urls;
}

/** Logs in to each endpoint and reads it. Omits further members of a Proxmox cluster. Changes nothing. */
export async function readEndpoints(
  urls: string[],
  options: AccessOptions,
  env: Variables,
  dialog: Dialog,
): Promise<Endpoint[]> {
  const { insecure } = options;
  const fingerprints = listOf(options.fingerprint.join());
  const endpoints: Endpoint[] = [];
  for (const url of urls) {
    const session = await connect(url, { fingerprints, insecure }, env, dialog);
    const found = await survey(session);
    if (isKnown(found, endpoints)) {
      dialog.tell(`  ${url} has the same hosts as an earlier endpoint, and is not needed`);
      continue;
    }
    for (const line of describe(found)) dialog.tell(`  ${line}`);
    const permissions = new Permissions(session.get, session.account);
    const isAdministrator = await canCreateToken(permissions);
    if (options["create-token"] && !isAdministrator) {
      throw new UsageError(`--create-token requires the role Administrator, which ${session.account} lacks at ${url}`);
    }
    const question = `Create the user ${ownUser} there, with a resource pool and a token that only has the privileges it needs?`;
    const createsToken = options["create-token"] || (isAdministrator && (await agrees(dialog, question, "yes")));
    endpoints.push({ ...session, found, permissions, createsToken });
  }
  return endpoints;
}

/** @throws UsageError if two different hosts have one name */
function isKnown({ hosts }: Survey, earlier: Endpoint[]): boolean {
  for (const other of earlier.flatMap(({ found }) => found.hosts)) {
    const host = hosts.find(({ name }) => name === other.name);
    if (!host) continue;
    if (host.identity === other.identity) return true;
    throw new UsageError(
      `${other.endpoint} and ${host.endpoint} both have a host named ${host.name}, but the hosts of a site need different names; rename one, or omit its endpoint`,
    );
  }
  return false;
}

function describe({ hosts, absent, unread }: Survey): string[] {
  return [
    ...hosts.flatMap(({ name, threads, freeMiB, storages, networks }) => [
      `${name}: ${threads} threads, ${Math.floor(freeMiB / 1024)} GiB of free memory`,
      `  storages: ${storages.map(({ name, freeGiB }) => `${name} (${Math.floor(freeGiB)} GiB free)`).join(", ")}`,
      `  bridges:  ${[...new Set(networks.map(({ bridge, range }) => (range ? `${bridge} (${range})` : bridge)))].join(", ")}`,
    ]),
    ...absent.map((name) => `${name}: not online, so it is left out`),
    ...unread.map(
      ([user, reason]) => `warning: cannot read the addresses of ${user}, so init may propose them: ${reason}`,
    ),
  ];
}
