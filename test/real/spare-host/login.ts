/** The administrator's login. It stays in this process: the commands get the test's own token. */
import { UsageError } from "../../../src/cli/command-line/arguments.ts";
import type { Dialog } from "../../../src/cli/command-line/dialog.ts";
import { Permissions } from "../../../src/cli/doctor/missing-privileges.ts";
import { listOf } from "../../../src/cli/init/answers.ts";
import { connect, endpointOf, type Session } from "../../../src/cli/init/connect.ts";
import { canCreateToken } from "../../../src/cli/tokens/create.ts";
import { ProxmoxApi } from "../../../src/proxmox/api.ts";
import { command, type Options } from "./options.ts";

/** The lists of Proxmox VE omit what a login cannot read, so that leftovers would seem to be removed. */
const forCleanup = ["Datastore.Allocate", "Sys.Audit", "VM.Allocate", "VM.Audit", "VM.PowerMgmt"];

/** The test has no default host, because `PROXMOX_VE_ENDPOINT` usually names one that is in use. */
export async function chooseEndpoint({ address }: Options, { ask }: Dialog): Promise<string> {
  // The messages omit the value, which can contain a password.
  const allowed = "an address such as 192.168.1.2 or https://pve01.example.net:8006";
  let url = endpointOf(address ?? "");
  if (url) return url;
  if (address !== undefined || !ask) throw new UsageError(`the test needs ${allowed}: ${command} -- <address>`);
  for (let question = "Address of the spare Proxmox VE host"; !url; question = `  must be ${allowed}`) {
    url = endpointOf((await ask(`${question} (name or IP address): `)).trim());
  }
  return url;
}

export async function logIn(url: string, options: Options, env: NodeJS.ProcessEnv, dialog: Dialog): Promise<Session> {
  const trust = { fingerprints: listOf(options.fingerprint?.join()), insecure: options.insecure === true };
  const session = await connect(url, trust, env, dialog);
  const permissions = new Permissions(session.get, session.account);
  if ((await canCreateToken(permissions)) && (await permissions.missing(forCleanup, "/")).length === 0) return session;
  // A user with a site often has its token in the environment, and is then not asked for a login.
  const variables = Object.keys(env).filter((name) => /^PROXMOX_VE_(API_TOKEN|PASSWORD|AUTH_TICKET)/.test(name));
  const hint = variables.length > 0 ? `; for another login, run: unset ${variables.join(" ")}` : "";
  throw new UsageError(`the test requires the role Administrator, which ${session.account} lacks at ${url}${hint}`);
}

/** Returns a client that logs in again. The ticket for a password expires after two hours, and a test can take longer. */
export function freshApi({ endpoint, insecure, needsVariable, authority, credentials }: Session): ProxmoxApi {
  const server = { endpoint, insecure: insecure || needsVariable, certificate: authority };
  return new ProxmoxApi(server, { ...credentials, PROXMOX_VE_ENDPOINT: endpoint });
}
