/** Requests to Proxmox VE that its Pulumi provider does not offer, with the provider's settings. */
import { runtime } from "@pulumi/pulumi";
import { useSystemNetwork } from "../tools/system-network.js";
import { waitUntil } from "../wait.ts";
import { stackVariables, type Variables } from "./credentials.ts";

interface ProxmoxServer {
  /** `https://pve01.example.net:8006`; the environment variable PROXMOX_VE_ENDPOINT takes precedence. */
  endpoint?: string;
  insecure: boolean;
}

type Headers = Record<string, string>;
type Reply = Record<string, unknown>;
type Method = "GET" | "POST" | "PUT" | "DELETE";

const taskTimeoutSeconds = 120;

/** Client for the REST API. Source: pve.proxmox.com/wiki/Proxmox_VE_API. */
export class ProxmoxApi {
  private readonly server: ProxmoxServer;
  private readonly env: Variables;
  private headers?: Promise<Headers>;

  /** @param env variables of the provider. @default those of this process and of the current stack, which hooks cannot read */
  constructor(server: ProxmoxServer, env: Variables = currentVariables(server)) {
    this.server = server;
    this.env = env;
  }

  /** @param path below `/api2/json` @throws Error with the status and the message of Proxmox VE, without credentials */
  async call<T>(method: Method, path: string, parameters?: Record<string, string>): Promise<T> {
    return (await this.reply(method, path, parameters)).data as T;
  }

  /** Like {@link call}, but also returns the attributes next to `data`. */
  async reply(method: Method, path: string, parameters?: Record<string, string>): Promise<Reply> {
    this.headers ??= this.authenticate();
    return this.send(method, path, await this.headers, new URLSearchParams(parameters).toString());
  }

  /** Sends a request that starts a task, and waits until it has ended. */
  async run(method: Method, path: string, parameters?: Record<string, string>, seconds = taskTimeoutSeconds) {
    const task = await this.call<string>(method, path, parameters);
    const [, host = ""] = task.split(":");
    const place = `/nodes/${host}/tasks/${encodeURIComponent(task)}/status`;
    const [problem] = await waitUntil(async () => {
      const { status, exitstatus = "" } = await this.call<{ status: string; exitstatus?: string }>("GET", place);
      if (status !== "stopped") return [`the task on ${host} has not ended after ${seconds} seconds`];
      if (exitstatus === "OK" || exitstatus.startsWith("WARNINGS")) return [];
      throw new Error(`Proxmox VE: ${method} ${path}: ${exitstatus}`);
    }, seconds);
    if (problem) throw new Error(`Proxmox VE: ${method} ${path}: ${problem}`);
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
    const endpoint = ORRERY_PROXMOX_MIRROR || PROXMOX_VE_ENDPOINT || this.server.endpoint || "";
    const url = new URL(`${endpoint.replace(/\/$/, "")}/api2/json${path}`);
    // `import` would evaluate all exports of the module, including another HTTP client.
    const { request } =
      url.protocol === "http:" ? process.getBuiltinModule("node:http") : process.getBuiltinModule("node:https");
    // The provider also trusts the system's authorities, which usually include that of the hosts.
    if (url.protocol === "https:") useSystemNetwork();
    const options = {
      method,
      headers: { ...headers, ...(body ? { "content-type": "application/x-www-form-urlencoded" } : {}) },
      rejectUnauthorized: !this.server.insecure && !/^(1|true)$/i.test(PROXMOX_VE_INSECURE ?? ""),
      timeout: 30_000,
    };
    return new Promise((resolve, reject) => {
      const fail = (reason: string) => reject(new Error(`Proxmox VE: ${method} ${path}: ${reason}`));
      const sent = request(url, options, (response) => {
        const chunks: Buffer[] = [];
        response.on("data", (chunk) => chunks.push(chunk));
        response.on("end", () => {
          const text = Buffer.concat(chunks).toString("utf8");
          const { statusCode, statusMessage = "" } = response;
          if (statusCode !== 200) return fail(`${statusCode} ${reasonOf(statusMessage, text)}`);
          try {
            return resolve({ ...JSON.parse(text) });
          } catch {
            return fail("the response is not from the API of Proxmox VE");
          }
        });
        response.on("error", (error) => fail(error.message));
      });
      sent.on("timeout", () => sent.destroy(new Error("no response")));
      sent.on("error", (error) => fail(error.message || String((error as NodeJS.ErrnoException).code)));
      sent.end(body);
    });
  }
}

/**
 * Returns the reason of an error, with that for each rejected parameter. Only newer versions repeat the status message in
 * the body, and a reverse proxy can replace it.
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

function currentVariables({ endpoint }: ProxmoxServer): Variables {
  return { ...process.env, ...stackVariables(process.env, runtime.allConfig(), endpoint) };
}
