/** Requests to one endpoint of Proxmox VE, with the settings of its provider. */

import pRetry from "p-retry";
import { labHint } from "../config/command-name.ts";
import type { HostGroup, ProxmoxServer } from "../config/host-groups.ts";
import { hasStatus, RequestError, type RequestFailure } from "../model/request-error.ts";
import { useSystemNetwork } from "../setup/network/system-network.ts";
import { accountOf, groupVariables, hasCredentials, usualTokenVariable, type Variables } from "./credentials.ts";
import { localNetworkHint } from "./macos.ts";

type Headers = Record<string, string>;
export type Reply = Record<string, unknown>;
export type Method = "GET" | "POST" | "PUT" | "DELETE";

/** Connection timeout. A host that is off often doesn't refuse the connection, so the attempt would hang. */
const connectMs = 10_000;

const readAttempts = 3;

class MissingVariable extends Error {}

/** Logs in once, and retries a GET if its connection breaks. Source: pve.proxmox.com/wiki/Proxmox_VE_API. */
export class Connection {
  private readonly group: HostGroup;
  private readonly env: Variables;
  private readonly certificate?: string;
  private headers?: Promise<Headers>;

  /** @throws Error if the endpoint or the credentials are missing */
  constructor(server: ProxmoxServer, group: HostGroup, env: Variables) {
    this.group = group;
    this.certificate = server.certificate;
    this.env = groupVariables(server, group, env);
    if (!hasCredentials(this.env)) throw new MissingVariable(`${usualTokenVariable(group)} is not set; ${labHint()}`);
    if (!this.env.PROXMOX_VE_ENDPOINT && !env.ORRERY_PROXMOX_MIRROR)
      throw new MissingVariable("PROXMOX_VE_ENDPOINT is not set");
  }

  get account(): string {
    return accountOf(this.env);
  }

  async reply(method: Method, path: string, parameters?: Record<string, string>): Promise<Reply> {
    this.headers ??= this.authenticate().catch((error: unknown) => {
      // Log in again later if the host did not answer, because it can still be starting. A rejected login is not
      // repeated, because Proxmox VE delays and counts those.
      if (isSilence(error)) this.headers = undefined;
      throw error;
    });
    const headers = await this.headers;
    return pRetry(() => this.send(method, path, headers, new URLSearchParams(parameters).toString()), {
      retries: readAttempts - 1,
      minTimeout: 0,
      // Only retry a GET, because the server may already have carried out any other request.
      shouldRetry: ({ error }) => method === "GET" && isBroken(error),
    });
  }

  private async authenticate(): Promise<Headers> {
    const { env } = this;
    if (env.PROXMOX_VE_API_TOKEN) return { authorization: `PVEAPIToken=${env.PROXMOX_VE_API_TOKEN}` };
    const given = { ticket: env.PROXMOX_VE_AUTH_TICKET, CSRFPreventionToken: env.PROXMOX_VE_CSRF_PREVENTION_TOKEN };
    const login = { username: env.PROXMOX_VE_USERNAME ?? "", password: env.PROXMOX_VE_PASSWORD ?? "" };
    const { ticket = "", CSRFPreventionToken = "" } = given.ticket
      ? given
      : ((await this.send("POST", "/access/ticket", {}, new URLSearchParams(login).toString())).data as typeof given);
    return { cookie: `PVEAuthCookie=${encodeURIComponent(ticket)}`, CSRFPreventionToken };
  }

  private send(method: string, path: string, headers: Headers, body = ""): Promise<Reply> {
    const { PROXMOX_VE_ENDPOINT, PROXMOX_VE_INSECURE, ORRERY_PROXMOX_MIRROR } = this.env;
    const endpoint = ORRERY_PROXMOX_MIRROR || PROXMOX_VE_ENDPOINT || "";
    const own = this.group.endpoint && new URL(this.group.endpoint).host;
    const url = new URL(`${endpoint.replace(/\/$/, "")}/api2/json${path}`);
    // `getBuiltinModule` is used because `import` would evaluate all exports of the module, including another HTTP
    // client.
    const { request } =
      url.protocol === "http:" ? process.getBuiltinModule("node:http") : process.getBuiltinModule("node:https");
    // Like the Pulumi provider, trust the system's CAs, which usually include the CA of the hosts.
    if (url.protocol === "https:") useSystemNetwork(url.href);
    const options = {
      method,
      headers: {
        ...headers,
        // pveproxy closes an idle connection after five seconds, which loses a request that is sent at that moment. So
        // no connection is reused.
        connection: "close",
        ...(own ? { host: own } : {}),
        ...(body ? { "content-type": "application/x-www-form-urlencoded" } : {}),
      },
      rejectUnauthorized: !this.group.insecure && !/^(1|true)$/i.test(PROXMOX_VE_INSECURE ?? ""),
      ...(this.certificate ? { ca: this.certificate, allowPartialTrustChain: true } : {}),
      timeout: connectMs,
    };
    return new Promise((resolve, reject) => {
      const fail = (reason: string, failure?: RequestFailure) =>
        reject(new RequestError(`Proxmox VE${own ? ` at ${own}` : ""}: ${method} ${path}: ${reason}`, failure));
      const sent = request(url, options, (response) => {
        const chunks: Buffer[] = [];
        response.on("data", (chunk) => chunks.push(chunk));
        response.on("end", () => {
          const text = Buffer.concat(chunks).toString("utf8");
          const { statusCode = 0, statusMessage = "" } = response;
          if (statusCode !== 200) {
            const reason = reasonOf(statusMessage, text);
            // A host that proxies a request to another host reports a connection error with a status from 590.
            const code = /^(Broken pipe|Connection reset)/.test(reason) && statusCode >= 590 ? "ECONNRESET" : undefined;
            return fail(`${statusCode} ${reason}`, { status: statusCode, code });
          }
          try {
            return resolve({ ...JSON.parse(text) });
          } catch {
            return fail("the response is not from the API of Proxmox VE");
          }
        });
        response.on("error", (error: NodeJS.ErrnoException) => fail(`${error.message} (${error.code})`, error));
      });
      // This timeout replaces `connectMs` once the connection exists.
      sent.setTimeout(30_000);
      sent.on("timeout", () => sent.destroy(new RequestError("no response", { code: "ETIMEDOUT" })));
      sent.on("error", (error: NodeJS.ErrnoException) =>
        fail(`${error.message || error.code}${localNetworkHint(error.code)}`, error),
      );
      sent.end(body);
    });
  }
}

/**
 * Returns the message of an error response, and the reason for each rejected parameter. Only newer versions repeat the
 * status message in the body, and a reverse proxy can replace it.
 */
function reasonOf(statusMessage: string, body: string): string {
  let reply: { message?: unknown; errors?: object } | null = null;
  try {
    reply = JSON.parse(body);
  } catch {
    // Errors of the HTTP server have no JSON.
  }
  const parameters = Object.entries(reply?.errors ?? {}).map(([name, reason]) => `${name}: ${String(reason).trim()}`);
  const message = typeof reply?.message === "string" ? reply.message : statusMessage;
  return `${message} ${parameters.sort().join("; ")}`.replace(/\s+/g, " ").trim();
}

/** Returns whether an endpoint is down. A rejected token or certificate is a mistake that no waiting corrects. */
export function isSilence(error: unknown): boolean {
  if (!(error instanceof RequestError)) return false;
  const { status = 0, code = "" } = error;
  const isUnreachable = /^(ECONN\w+|E\w+UNREACH|EHOSTDOWN|ETIMEDOUT|ENOTFOUND|EAI_AGAIN|EPIPE)$/.test(code);
  return isUnreachable || hasStatus(error, 502, 503, 504) || status >= 590;
}

/** Returns whether a connection broke, also behind a reverse proxy. A timeout is not repeated. */
function isBroken(error: unknown): boolean {
  return error instanceof RequestError && (error.status === 502 || ["ECONNRESET", "EPIPE"].includes(error.code ?? ""));
}

/** Returns whether the endpoint or the credentials are missing, or the credentials are rejected. */
export function lacksAccess(error: unknown): boolean {
  return error instanceof MissingVariable || hasStatus(error, 401, 403);
}
