/** Logs in to the endpoints of a new site. */

import { isIPv6 } from "node:net";
import pRetry from "p-retry";
import { hostOfEndpoint } from "../../model/endpoint.ts";
import { messageOf } from "../../model/message.ts";
import { hasStatus } from "../../model/request-error.ts";
import { ProxmoxApi } from "../../proxmox/api.ts";
import { accountOf, hasCredentials, tokenVariable, type Variables } from "../../proxmox/credentials.ts";
import { keychainSteps } from "../../proxmox/macos.ts";
import { UsageError } from "../command-line/arguments.ts";
import type { Dialog } from "../command-line/dialog.ts";
import { agrees } from "../command-line/dialog.ts";
import type { Get } from "../doctor/findings.ts";
import { canSaveAuthorities } from "../project/saved-access.ts";
import { authorityOf, confirmCertificate, obstacleOf, readCertificate } from "./certificates.ts";

export interface Session {
  endpoint: string;
  api: ProxmoxApi;
  get: Get;
  /** `user@realm`, or `user@realm!token`. */
  account: string;
  /** With its secret; undefined after a login with a password. */
  token?: string;
  /** Variables of the login, with their secrets. */
  credentials: Variables;
  /** SHA-256 fingerprint of the endpoint's certificate. */
  fingerprint: string;
  /** Whether later commands skip the verification of the certificate. */
  insecure: boolean;
  /** Whether only `PROXMOX_VE_INSECURE` makes this machine accept the certificate. */
  needsVariable: boolean;
  /** Certificate that later commands must trust, in addition to those of the system. */
  authority?: string;
}

interface Trust {
  fingerprints: string[];
  insecure: boolean;
}

/** Returns the URL for a name, an address, or a URL of the web interface; undefined for anything else. */
export function endpointOf(text: string): string | undefined {
  if (isIPv6(text)) return endpointOf(`[${text}]`);
  const hasScheme = text.includes("://");
  const url = URL.parse(hasScheme ? text : `https://${text}`);
  if (url?.protocol !== "https:" || url.username || url.password || /[!=]/.test(url.host)) return undefined;
  if (!/^\/(api2\/json\/?)?$/.test(url.pathname)) return undefined;
  if (!hasScheme && !/:\d+(\/|$)/.test(text)) url.port = "8006";
  return url.origin;
}

export async function connect(endpoint: string, trust: Trust, env: Variables, dialog: Dialog): Promise<Session> {
  const { certificate, isTrusted } = await readCertificate(endpoint);
  const skipVerification = async (reason: string): Promise<true> => {
    const problem = `Orrery cannot verify the certificate of ${endpoint}: ${reason}`;
    if (await agrees(dialog, `${problem}. Continue without verification instead?`, "no")) return true;
    throw new UsageError(`${problem}, or pass --insecure`);
  };
  let { insecure } = trust;
  // The variable belongs to one shell, and must not disable the verification for all users of the site.
  const needsVariable =
    !isTrusted && !insecure && trust.fingerprints.length === 0 && /^(1|true)$/i.test(env.PROXMOX_VE_INSECURE ?? "");
  const obstacle = isTrusted || insecure || needsVariable ? undefined : obstacleOf(endpoint, certificate);
  if (obstacle) insecure = await skipVerification(obstacle);
  if (!isTrusted && !insecure && !needsVariable && !canSaveAuthorities()) {
    if (process.platform === "darwin") for (const line of keychainSteps(hostOfEndpoint(endpoint))) dialog.tell(line);
    insecure = await skipVerification(
      "this system only trusts its own authorities; add /etc/pve/pve-root-ca.pem to them",
    );
  }
  const isPinned = !isTrusted && !insecure && !needsVariable;
  if (isPinned || (!isTrusted && trust.fingerprints.length > 0)) {
    await confirmCertificate(endpoint, certificate, trust.fingerprints, dialog);
  }
  const server = {
    endpoint,
    insecure: insecure || needsVariable,
    ...(isPinned ? { certificate: certificate.toString() } : {}),
  };

  // The API only reports the name of the host after the login.
  const names = [/^CN=([\w-]+)/m.exec(certificate.subject)?.[1], /^https:\/\/([a-z][\w-]*)/.exec(endpoint)?.[1]];
  const variables = names.flatMap((name) => (name ? tokenVariable(name) : []));
  const session = await logIn(server, variables, { ...env, PROXMOX_VE_INSECURE: undefined }, dialog);
  const authority = isPinned ? await authorityOf(certificate, session.get) : undefined;
  if (isPinned && !authority) insecure = await skipVerification("its authority is unknown; add it to this machine");
  return { endpoint, ...session, fingerprint: certificate.fingerprint256, insecure, needsVariable, authority };
}

class RejectedLogin extends Error {}

/** @param variables that can have the token of this endpoint alone */
async function logIn(
  server: Pick<Session, "endpoint" | "insecure">,
  variables: string[],
  env: Variables,
  dialog: Dialog,
) {
  const { endpoint } = server;
  const token = [...variables, "PROXMOX_VE_API_TOKEN"].map((name) => env[name]).find(Boolean);
  const given: Variables = { ...env, PROXMOX_VE_API_TOKEN: token };
  const logInOnce = async (attempt: number) => {
    const credentials = attempt === 1 && hasCredentials(given) ? given : await askForLogin(endpoint, dialog);
    if (!credentials) {
      const names = [...variables.slice(0, 1), "PROXMOX_VE_API_TOKEN"].join(" or ");
      throw new UsageError(`${endpoint} needs a login; set ${names}, or PROXMOX_VE_USERNAME and PROXMOX_VE_PASSWORD`);
    }
    const api = new ProxmoxApi(server, { ...credentials, PROXMOX_VE_ENDPOINT: endpoint });
    const get: Get = (path) => api.call("GET", path);
    const refusal = await get("/version").then(
      () => undefined,
      (error: Error) => error,
    );
    if (!refusal)
      return { api, get, credentials, account: accountOf(credentials), token: credentials.PROXMOX_VE_API_TOKEN };
    if (!hasStatus(refusal, 400, 401)) throw new Error(`${endpoint}: ${messageOf(refusal)}`);
    throw new RejectedLogin(
      credentials.PROXMOX_VE_API_TOKEN
        ? `${endpoint} rejects the token; check its ID and its secret (user@realm!name=<secret>)`
        : `${endpoint} rejects the user or the password; a user with a second factor must use an API token`,
    );
  };
  return pRetry(logInOnce, {
    retries: dialog.ask ? 2 : 0,
    minTimeout: 0,
    shouldRetry({ error }) {
      if (!(error instanceof RejectedLogin)) return false;
      dialog.tell(`  ${error.message}`);
      return true;
    },
  });
}

async function askForLogin(endpoint: string, { ask }: Dialog): Promise<Variables | undefined> {
  if (!ask) return undefined;
  const name = (await ask(`User, or ID of an API token, for ${endpoint} [root@pam]: `)).trim() || "root@pam";
  if (/!.*=/.test(name)) return { PROXMOX_VE_API_TOKEN: name };
  if (name.includes("!")) return { PROXMOX_VE_API_TOKEN: `${name}=${(await ask("Secret (hidden): ", true)).trim()}` };
  return {
    PROXMOX_VE_USERNAME: name.includes("@") ? name : `${name}@pam`,
    PROXMOX_VE_PASSWORD: await ask("Password (hidden, and not saved): ", true),
  };
}
