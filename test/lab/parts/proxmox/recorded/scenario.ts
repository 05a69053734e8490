/** Requests that are sent to real hosts and to the lab, and the comparison of their replies. */
import { setTimeout as sleep } from "node:timers/promises";
import { Client, type Open, type Values } from "./client.ts";

/** Values of the placeholders in requests and replies. */
export type Names = Record<"host" | "pool" | "vm" | "storage" | "bridge", string>;

export interface Recorded {
  status: number;
  /** Reason of an error. */
  message?: string;
  errors?: Record<string, string>;
  data?: Open;
  /** Exit status of the task that the request has started. */
  task?: string;
}

interface Step {
  request: string;
  values?: Values;
  /** Selects the entry of a list that belongs to the test. */
  entry?: Values;
  /** @default that of the client */
  token?: string;
}

const vm = "/nodes/{host}/qemu/{vm}";
const create = { request: "POST /nodes/{host}/qemu", values: { vmid: "{vm}", name: "orrery-test", pool: "{pool}" } };

const steps: Record<string, Step> = {
  version: { request: "GET /version" },
  "wrong token": { request: "GET /version", token: "nobody@pve!none=00000000-0000-0000-0000-000000000000" },
  roles: { request: "GET /access/roles", entry: { roleid: "Administrator" } },
  hosts: { request: "GET /nodes", entry: { node: "{host}" } },
  storages: { request: "GET /nodes/{host}/storage", entry: { storage: "{storage}" } },
  bridges: { request: "GET /nodes/{host}/network", entry: { iface: "{bridge}" } },
  "missing pool": { request: "GET /pools?poolid={pool}/missing" },
  "status of a host": { request: "GET /nodes/{host}/status" },
  "missing zone": { request: "GET /cluster/sdn/zones/missing" },
  "missing controller": { request: "GET /cluster/sdn/controllers/missing" },
  "missing VNet": { request: "GET /cluster/sdn/vnets/missing" },
  "subnets of a missing VNet": { request: "GET /cluster/sdn/vnets/missing/subnets" },
  "missing IP set": { request: "GET /cluster/firewall/ipset/missing" },
  "missing resource for high availability": { request: "GET /cluster/ha/resources/vm:{vm}" },
  "missing rule for high availability": { request: "GET /cluster/ha/rules/missing" },
  "VM ID that is no number": { request: "GET /nodes/undefined/qemu/undefined/firewall/rules" },
  "missing VM": { request: `GET ${vm}/status/current` },
  "privileges outside the pool": { request: "GET /access/permissions?path=/vms/{vm}" },
  "free VM ID": { request: "GET /cluster/nextid?vmid={vm}" },
  "new VM": create,
  "used VM ID": { request: "GET /cluster/nextid?vmid={vm}" },
  "second VM with the ID": create,
  "rules of a VM": { request: `GET ${vm}/firewall/rules` },
  "reboot of a stopped VM": { request: `POST ${vm}/status/reboot` },
  start: { request: `POST ${vm}/status/start` },
  "second start": { request: `POST ${vm}/status/start` },
  "status of a VM": { request: `GET ${vm}/status/current` },
  guests: { request: "GET /cluster/resources?type=vm", entry: { vmid: "{vm}", status: "running" } },
  "deletion of a running VM": { request: `DELETE ${vm}?purge=1` },
  stop: { request: `POST ${vm}/status/stop` },
  "second stop": { request: `POST ${vm}/status/stop` },
  deletion: { request: `DELETE ${vm}?purge=1` },
};

/** Values that identify a host, or that only some hosts have. */
const omitted =
  /^(ssl_fingerprint|repoid|address6?|cidr6?|gateway6?|comments|mtu|kversion|current-kernel|flags|model|mhz|pveversion)$/;

/** Sends all requests in order. Returns the replies by the name of their step. */
export async function play(client: Client, names: Names): Promise<Record<string, Recorded>> {
  const replies: Record<string, Recorded> = {};
  for (const [name, step] of Object.entries(steps)) {
    const filled = JSON.stringify(step).replace(/\{(\w+)\}/g, (_, key: keyof Names) => names[key]);
    const reply = await send(client, JSON.parse(filled));
    const general = (text: string) =>
      text.replaceAll(names.vm, "{vm}").replaceAll(names.host, "{host}").replaceAll(`'${names.pool}/`, "'{pool}/");
    replies[name] = JSON.parse(JSON.stringify(reply), (key, value) => {
      if (omitted.test(key)) return undefined;
      if (typeof value === "string") return general(value);
      if (value === null || typeof value !== "object" || Array.isArray(value)) return value;
      return Object.fromEntries(
        Object.keys(value)
          .sort()
          .map((inner) => [general(inner), value[inner]]),
      );
    });
  }
  return replies;
}

async function send(client: Client, { request, values, entry, token = client.token }: Step): Promise<Recorded> {
  const [method, path] = request.split(" ");
  // Hosts report their guests every ten seconds.
  for (let tries = 30; ; tries -= 1) {
    const { status, statusMessage, body } = await new Client(client.endpoint, token).send(method, path, values);
    const { data, errors } = body.toString().startsWith("{") ? JSON.parse(body.toString()) : ({} as Open);
    if (status !== 200) return { status, message: statusMessage, errors };
    if (String(data).startsWith("UPID:")) return { status, task: await client.resultOf(data) };
    if (!entry) return { status, data };
    const found = data.find((each: Open) => Object.entries(entry).every(([key, value]) => `${each[key]}` === value));
    if (found || tries === 0) return { status, data: found };
    await sleep(1000);
  }
}

/**
 * Returns how the lab's replies differ from real ones. Errors and the results of tasks must be the same. Data can lack
 * keys, but each key must exist in the real data, with the same type.
 */
export function differences(lab: Record<string, Recorded>, real: Record<string, Recorded>): string[] {
  return Object.entries(lab).flatMap(([name, { data, ...outcome }]) => {
    const { data: realData, ...realOutcome } = real[name] ?? {};
    const [got, wanted] = [outcome, realOutcome].map((each) => JSON.stringify(each));
    return got === wanted ? invented(name, data, realData) : `${name}: ${got} instead of ${wanted}`;
  });
}

function invented(path: string, lab: Open, real: Open): string[] {
  const [got, wanted] = [lab, real].map((each) => (each === null ? "null" : (each?.constructor.name ?? "nothing")));
  if (got !== wanted) return [`${path}: ${got} instead of ${wanted}`];
  if (lab === null || typeof lab !== "object") return [];
  return Object.keys(lab).flatMap((key) => invented(`${path}.${key}`, lab[key], real[key]));
}
