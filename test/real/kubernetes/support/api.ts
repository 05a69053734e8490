/** A small client for the API of a Kubernetes cluster. */
import { readFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { createInterface } from "node:readline";
import { parse } from "yaml";
import type { KubernetesObject as PlainObject } from "../../../../src/model/facts.ts";

/** An object as the API returns it. */
export interface ApiObject extends PlainObject {
  metadata: PlainObject["metadata"] & {
    uid: string;
    creationTimestamp: string;
    generation?: number;
    resourceVersion: string;
    deletionTimestamp?: string;
    finalizers?: string[];
  };
  // biome-ignore lint/suspicious/noExplicitAny: every kind has its own fields
  spec?: any;
  // biome-ignore lint/suspicious/noExplicitAny: every kind has its own fields
  status?: any;
}

/** Error response of the API. */
export class ApiError extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

interface Kubeconfig {
  "current-context": string;
  contexts: { name: string; context: { cluster: string; user: string } }[];
  clusters: { name: string; cluster: Record<string, string> }[];
  users: { name: string; user: Record<string, string> }[];
}

/** The API of one cluster. Resources are named by their path: `/api/v1/pods`, `/apis/apps/v1/deployments`. */
export class Api {
  readonly kubeconfig: string;
  private readonly server: string;
  private readonly agent: Agent;

  /** @param file with a kubeconfig that contains client certificates */
  constructor(file: string) {
    this.kubeconfig = readFileSync(file, "utf8");
    const config = parse(this.kubeconfig) as Kubeconfig;
    const context = config.contexts.find(({ name }) => name === config["current-context"])?.context;
    const cluster = config.clusters.find(({ name }) => name === context?.cluster)?.cluster;
    const user = config.users.find(({ name }) => name === context?.user)?.user;
    const decoded = (text = "") => Buffer.from(text, "base64");
    if (!cluster?.server || !user?.["client-certificate-data"]) {
      throw new Error(`${file} has no client certificate`);
    }
    this.server = cluster.server;
    this.agent = new Agent({
      keepAlive: true,
      servername: cluster["tls-server-name"],
      ca: decoded(cluster["certificate-authority-data"]),
      cert: decoded(user["client-certificate-data"]),
      key: decoded(user["client-key-data"]),
    });
  }

  /** Returns the objects of a resource; none if the API does not serve it. */
  async list(path: string): Promise<ApiObject[]> {
    return (await this.get<{ items: ApiObject[] }>(path))?.items ?? [];
  }

  /** Returns the object at a path; undefined if it does not exist. */
  async get<T = ApiObject>(path: string): Promise<T | undefined> {
    try {
      return (await this.send("GET", path)) as T;
    } catch (error) {
      if (error instanceof ApiError && error.code === 404) return undefined;
      throw error;
    }
  }

  /** Creates an object unless it exists. */
  async create(path: string, object: object): Promise<void> {
    await this.send("POST", path, object).catch(ignore(409));
  }

  /** Applies a JSON merge patch; ignores objects that no longer exist. */
  async patch(path: string, change: object): Promise<void> {
    await this.send("PATCH", path, change, "application/merge-patch+json").catch(ignore(404));
  }

  /** Deletes an object without a grace period. */
  async delete(path: string): Promise<void> {
    await this.send("DELETE", path, { gracePeriodSeconds: 0 }).catch(ignore(404));
  }

  /**
   * Reports all objects of a resource, and every change.
   * @returns when the connection ends
   */
  async watch(path: string, signal: AbortSignal, changed: (object: ApiObject) => void): Promise<void> {
    const { items, metadata } = (await this.send("GET", path)) as {
      items: ApiObject[];
      metadata: { resourceVersion: string };
    };
    for (const item of items) changed(item);
    const query = `watch=true&allowWatchBookmarks=true&resourceVersion=${metadata.resourceVersion}`;
    await new Promise<void>((resolve, reject) => {
      const call = request(`${this.server}${path}?${query}`, { agent: this.agent, signal }, (response) => {
        response.on("error", reject);
        createInterface({ input: response })
          .on("line", (line) => {
            const { type, object } = JSON.parse(line) as { type: string; object: ApiObject };
            if (type === "ADDED" || type === "MODIFIED") changed(object);
          })
          .on("error", reject)
          .on("close", resolve);
      });
      call.on("error", reject);
      call.end();
    });
  }

  private send(method: string, path: string, body?: object, type = "application/json"): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const content = body && JSON.stringify(body);
      const headers = {
        accept: "application/json",
        // Node.js does not add the length to a DELETE request.
        ...(content ? { "content-type": type, "content-length": Buffer.byteLength(content) } : {}),
      };
      const call = request(`${this.server}${path}`, { method, agent: this.agent, headers }, (response) => {
        const chunks: Buffer[] = [];
        response.on("data", (chunk: Buffer) => chunks.push(chunk));
        response.on("error", reject);
        response.on("end", () => {
          const text = Buffer.concat(chunks).toString("utf8");
          const { statusCode = 0 } = response;
          if (statusCode < 400) return resolve(JSON.parse(text));
          reject(new ApiError(statusCode, `${method} ${path}: ${statusCode} ${text.slice(0, 500)}`));
        });
      });
      call.on("error", reject);
      call.end(content);
    });
  }
}

function ignore(code: number): (error: unknown) => void {
  return (error) => {
    if (!(error instanceof ApiError) || error.code !== code) throw error;
  };
}

/** Path of an object below the path of its resource. */
export function pathOf(resource: string, { metadata: { namespace, name } }: PlainObject): string {
  if (namespace === undefined) return `${resource}/${name}`;
  const at = resource.lastIndexOf("/");
  return `${resource.slice(0, at)}/namespaces/${namespace}${resource.slice(at)}/${name}`;
}
