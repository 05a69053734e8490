/** A client for Proxmox VE that shares no code with the program, whose work it observes. */
import { once } from "node:events";
import { type IncomingMessage, type OutgoingHttpHeaders, request as plainRequest } from "node:http";
import { request as secureRequest } from "node:https";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { useSystemNetwork } from "../../../../../src/setup/network/system-network.ts";

// biome-ignore lint/suspicious/noExplicitAny: replies of the API, and stack files
export type Open = any;

export type Values = Record<string, string | number>;

export interface Reply {
  status: number;
  statusMessage: string;
  body: Buffer;
}

export class Client {
  readonly endpoint: string;
  readonly token: string;

  constructor(endpoint: string, token: string) {
    this.endpoint = endpoint;
    this.token = token;
  }

  /** Sends a request as it is, without the token. @param url with `/api2/json` */
  async forward(method: string, url: string, headers: OutgoingHttpHeaders, body: Buffer): Promise<Reply> {
    const isSecure = this.endpoint.startsWith("https:");
    if (isSecure) useSystemNetwork();
    const sent = (isSecure ? secureRequest : plainRequest)(new URL(url, this.endpoint), {
      method,
      headers: { ...headers, "content-length": body.length },
      rejectUnauthorized: !/^(1|true)$/i.test(process.env.PROXMOX_VE_INSECURE ?? ""),
      // Proxmox VE closes idle connections.
      agent: false,
    });
    const [response] = (await once(sent.end(body), "response")) as [IncomingMessage];
    const { statusCode: status = 0, statusMessage = "" } = response;
    return { status, statusMessage, body: await buffer(response) };
  }

  /** Returns any reply. @param path below `/api2/json`, with the query of a GET or DELETE */
  send(method: string, path: string, values: Values = {}): Promise<Reply> {
    const form = new URLSearchParams(Object.entries(values).map(([key, value]) => [key, String(value)]));
    const headers = { authorization: `PVEAPIToken=${this.token}`, "content-type": "application/x-www-form-urlencoded" };
    return this.forward(method, `/api2/json${path}`, headers, Buffer.from(form.toString()));
  }

  get(path: string): Promise<Open> {
    return this.data("GET", path);
  }

  /** Changes something, and waits for the task if it starts one. @throws Error with the end of the log if that fails */
  async change(method: "POST" | "PUT" | "DELETE", path: string, values?: Values): Promise<void> {
    const task = await this.data(method, path, values);
    if (!String(task).startsWith("UPID:")) return;
    if (/^(OK|WARNINGS)/.test(await this.resultOf(task))) return;
    const log: { t: string }[] = await this.get(`${placeOf(task)}/log?limit=1000`);
    throw new Error([`${method} ${path}:`, ...log.slice(-10).map(({ t }) => t)].join("\n"));
  }

  /** Waits for a task, and returns its exit status. */
  async resultOf(task: string): Promise<string> {
    for (;;) {
      const { exitstatus } = await this.get(`${placeOf(task)}/status`);
      if (exitstatus !== undefined) return exitstatus;
      await sleep(500);
    }
  }

  private async data(method: string, path: string, values?: Values): Promise<Open> {
    const { status, statusMessage, body } = await this.send(method, path, values);
    if (status !== 200) throw new Error(`${method} ${path}: ${status} ${statusMessage} ${body}`.trim());
    return JSON.parse(body.toString()).data;
  }
}

function placeOf(task: string): string {
  return `/nodes/${task.split(":")[1]}/tasks/${encodeURIComponent(task)}`;
}
