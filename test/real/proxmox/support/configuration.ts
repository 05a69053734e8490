/** Reads everything of the data center that Orrery could leave behind or change. */
import type { Open } from "./client.ts";
import type { Target } from "./target.ts";

const ofCluster = [
  ...["options", "firewall/options", "firewall/rules", "firewall/aliases", "ha/resources", "ha/rules"],
  ...["mapping/pci", "mapping/usb", "sdn/controllers?pending=1", "sdn/zones?pending=1"],
].map((path) => `/cluster/${path}`);

/** Lists, and the path of the content of an entry. */
const nested: Record<string, (entry: Open) => string> = {
  "/cluster/firewall/ipset": ({ name }) => `/cluster/firewall/ipset/${name}`,
  "/cluster/firewall/groups": ({ group }) => `/cluster/firewall/groups/${group}`,
  "/cluster/sdn/vnets?pending=1": ({ vnet }) => `/cluster/sdn/vnets/${vnet}/subnets?pending=1`,
};

/** Returns the replies by path, in a form that can be compared. A refusal counts as its status. */
export async function configurationOf({ api, admin = api, hosts, ...target }: Target): Promise<Record<string, Open>> {
  const replies: Record<string, Open> = {};
  const read = async (path: string, keep = (entry: Open): Open => entry): Promise<Open[]> => {
    const { status, body } = await admin.send("GET", path);
    const data = status === 200 ? JSON.parse(body.toString(), comparable).data : status;
    // Rules have their position in `pos`.
    replies[path] = Array.isArray(data) ? data.flatMap(keep).sort((a, b) => compare(a, b)) : data;
    return Array.isArray(data) ? data : [];
  };
  for (const path of ofCluster) await read(path);
  for (const [path, contentOf] of Object.entries(nested)) {
    for (const entry of await read(path)) await read(contentOf(entry));
  }
  await read("/cluster/resources?type=vm", ({ id, pool }) => ({ id, pool }));
  const isOwn = (vmid?: number) => vmid === undefined || (vmid >= target.firstVmId && vmid <= target.lastVmId);
  for (const host of hosts) {
    for (const part of ["config", "firewall/options", "firewall/rules"]) await read(`/nodes/${host}/${part}`);
    await read(`/nodes/${host}/network?type=any_bridge`, ({ iface, active }) => ({ iface, active }));
    for (const { name } of [target.imageStorage, target.diskStorage]) {
      await read(`/nodes/${host}/storage/${name}/content`, ({ volid, vmid }) => (isOwn(vmid) ? volid : []));
    }
  }
  return replies;
}

/** Sorts keys, and removes the digest, which covers a whole file. */
function comparable(key: string, value: Open): Open {
  if (key === "digest") return undefined;
  if (value === null || typeof value !== "object" || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => a.localeCompare(b)));
}

function compare(a: unknown, b: unknown): number {
  return JSON.stringify(a).localeCompare(JSON.stringify(b));
}
