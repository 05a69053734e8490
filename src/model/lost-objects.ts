/**
 * Finds and recognizes an object that was created although the response to the request was lost. The Orrery CLI adopts
 * such an object (`src/cli/state-repair`), and under plain Pulumi the program deletes it (`src/proxmox/leftovers.ts`).
 * Neither touches an object that isn't recognized here.
 */
import { isObject } from "../config/is-object.ts";
import { settingsIn } from "./api-settings.ts";
import { isOfFamily, types } from "./resource-types.ts";

type Bag = Record<string, unknown>;

/** A planned resource, or one in a state. */
interface Resource {
  type: string;
  id?: string;
  inputs?: Bag;
}

interface ObjectType {
  /** Returns the ID that an object would have; undefined if the inputs do not determine it. */
  id: (inputs: Bag, resources: Resource[]) => string | undefined;
  /**
   * Inputs that show whether an object with the same ID belongs to this stack. VMs have the cluster in their tags and
   * description. Files have no such inputs: their content is only compared when they are created again.
   * @default unknown
   */
  marks?: string[];
  /**
   * How the program reads the object from the Proxmox VE API. VMs have no entry, because the program recognizes them by
   * asking their Talos nodes.
   */
  api?: {
    /** Returns where the object is, or the list that contains it. */
    path: (inputs: Bag) => string;
    /** Converts a reply of the API to the property names and types of the Pulumi provider. @default unchanged */
    read?: (reply: never) => Bag;
  };
}

/**
 * Types whose object ID can be derived from their inputs. After an interrupted creation, the program searches for the
 * object with this ID. Creating other types of objects twice is harmless, because that overwrites them, checks first,
 * or only computes values. The IDs are those that the providers store after a creation: `SetId` and `plan.ID` in
 * bpg/terraform-provider-proxmox, and `<namespace>/<name>` in pulumi/pulumi-kubernetes.
 */
const objectTypes: Record<string, ObjectType> = {
  [types.vm]: { id: ({ vmId }) => text(vmId), marks: ["name", "description", "tags"] },
  [types.uploadedFile]: { id: uploadedFileId },
  [types.downloadedFile]: { id: (inputs) => volume(inputs, inputs.fileName) },
  [types.securityGroup]: { id: ({ name }) => text(name), marks: ["comment"] },
  [types.ipSet]: { id: ({ name }) => text(name), marks: ["comment", "cidrs"] },
  [types.firewallRules]: {
    id: rulesId,
    marks: ["rules"],
    api: {
      path: ({ nodeName, vmId }) => `/nodes/${nodeName}/qemu/${vmId}/firewall/rules`,
      read: (rules: Bag[]) => ({ rules: rules.map(ruleOf) }),
    },
  },
  [types.pciMapping]: { id: ({ name }) => text(name), marks: ["maps", "comment"] },
  [types.usbMapping]: { id: ({ name }) => text(name), marks: ["maps", "comment"] },
  [types.sdnController]: {
    id: (inputs) => text(inputs.sdnControllerEvpnId),
    marks: ["asn", "peers"],
    api: {
      path: ({ sdnControllerEvpnId }) => `/cluster/sdn/controllers/${sdnControllerEvpnId}`,
      read: ({ asn, peers }: Bag) => ({ asn, peers: text(peers)?.split(/[,;\s]+/) }),
    },
  },
  [types.sdnZone]: {
    id: ({ resourceId }) => text(resourceId),
    marks: ["controller", "vrfVxlan"],
    api: {
      path: ({ resourceId }) => `/cluster/sdn/zones/${resourceId}`,
      read: (zone: Bag) => ({ ...zone, vrfVxlan: zone["vrf-vxlan"] }),
    },
  },
  [types.vnet]: {
    id: ({ resourceId }) => text(resourceId),
    marks: ["zone", "tag", "alias"],
    api: { path: ({ resourceId }) => `/cluster/sdn/vnets/${resourceId}` },
  },
  [types.subnet]: {
    id: subnetId,
    marks: ["vnet", "gateway"],
    api: { path: ({ vnet }) => `/cluster/sdn/vnets/${vnet}/subnets` },
  },
  [types.helmRelease]: { id: ({ namespace, name }) => namespaced(namespace, name) },
};

export function marksOf(type: string): string[] | undefined {
  return objectTypes[type]?.marks;
}

/** Returns the ID that a resource's object has once it is created; undefined if the inputs do not determine it. */
export function identityOf(resource: Resource, resources: Resource[]): string | undefined {
  const inputs = resource.inputs ?? {};
  if (resource.type === types.vm && inputs.template === true) return text(resource.id) ?? text(inputs.vmId);
  const known = objectTypes[resource.type];
  if (known) return known.id(inputs, resources);
  if (!isOfFamily(resource.type, "kubernetes")) return undefined;
  const { namespace, name } = bag(inputs.metadata);
  return namespaced(namespace, name);
}

/** Returns where the API of Proxmox VE has an object; undefined if the program does not read objects of its type. */
export function apiPathOf({ type, inputs = {} }: Resource): string | undefined {
  return objectTypes[type]?.api?.path(inputs);
}

/** Returns whether a reply of the API shows the object of a resource. */
export function isOwnReply(resource: Resource, reply: unknown): boolean {
  const { read = bag } = objectTypes[resource.type]?.api ?? {};
  return differenceOf(resource, read(reply as never)) === undefined;
}

/**
 * Returns why an object with the ID of a resource belongs to another tool; undefined if nothing shows that.
 * @param outputs of the object
 */
export function differenceOf(expected: Resource, outputs: Bag = {}): string | undefined {
  const inputs = expected.inputs ?? {};
  const mark = marksOf(expected.type)?.find((name) => !hasOnly(inputs[name], outputs[name]));
  if (mark === undefined) return undefined;
  const wanted = JSON.stringify(inputs[mark] ?? "", (key, value) => (key === "__defaults" ? undefined : value));
  return `its ${mark} is ${JSON.stringify(outputs[mark] ?? "")}, not ${wanted}`;
}

/**
 * Returns whether a value matches all expected properties; other properties are ignored. A list of objects can be
 * incomplete, but must not contain unexpected items.
 */
function hasOnly(given: unknown, found: unknown): boolean {
  if (Array.isArray(given) || Array.isArray(found)) return hasOnlyItems(asList(given), asList(found));
  if (isObject(given)) {
    return (
      isObject(found) &&
      Object.entries(given).every(([key, value]) => key === "__defaults" || hasOnly(value, found[key]))
    );
  }
  return String(given ?? "") === String(found ?? "");
}

/**
 * Compares lists of strings, such as tags, in any order, because Proxmox sorts them. A list of rules or addresses may
 * be incomplete, because they are created one at a time.
 */
function hasOnlyItems(given: unknown[], found: unknown[]): boolean {
  if (!given.some(isObject)) return [...given].sort().join() === [...found].sort().join();
  return found.every((item) => given.some((expected) => hasOnly(expected, item)));
}

function asList(value: unknown): unknown[] {
  return Array.isArray(value) ? value : [];
}

/** Returns a firewall rule as the provider names it. */
function ruleOf({ enable, type, action, ...rule }: Bag): Bag {
  return {
    ...rule,
    enabled: Number(enable) === 1,
    ...(type === "group" ? { securityGroup: action } : { type, action }),
  };
}

/** Returns Proxmox' ID of a subnet, `<zone>-<network>-<prefix length>`; the VNet contains the zone. */
function subnetId({ vnet, cidr }: Bag, resources: Resource[]): string | undefined {
  const owner = resources.find((resource) => resource.type === types.vnet && resource.inputs?.resourceId === vnet);
  const own = resources.map(({ inputs }) => settingsIn<Bag>(inputs)).find((each) => each && each.id === vnet);
  const zone = text(owner?.inputs?.zone ?? bag(own?.values).zone);
  const range = text(cidr);
  return zone && range ? `${zone}-${range.replace("/", "-")}` : undefined;
}

/** An uploaded file has the configured name, or the last part of its path. */
function uploadedFileId({ sourceRaw, sourceFile, ...inputs }: Bag): string | undefined {
  const { fileName, path } = bag(sourceFile);
  return volume(inputs, bag(sourceRaw).fileName ?? text(fileName) ?? text(path)?.split("/").at(-1));
}

/**
 * Returns an ID for a list of firewall rules. The provider finds rules by their location and ignores the ID, and rules
 * that are already in the state keep their ID.
 */
function rulesId(inputs: Bag, resources: Resource[]): string {
  const place = placeOfRules(inputs);
  const recorded = resources.find(
    (each) => each.type === types.firewallRules && placeOfRules(each.inputs ?? {}) === place,
  );
  return recorded?.id ?? place;
}

function placeOfRules({ nodeName, vmId }: Bag): string {
  const host = text(nodeName);
  const vm = text(vmId);
  if (vm !== undefined) return `rules/vm/${vm}`;
  return host === undefined ? "rules/cluster" : `rules/node/${host}`;
}

function volume({ datastoreId, contentType }: Bag, file: unknown): string | undefined {
  const parts = [text(datastoreId), text(contentType), text(file)];
  return parts.includes(undefined) ? undefined : `${parts[0]}:${parts[1]}/${parts[2]}`;
}

function namespaced(namespace: unknown, name: unknown): string | undefined {
  const own = text(name);
  if (own === undefined) return undefined;
  const space = text(namespace);
  return space === undefined ? own : `${space}/${own}`;
}

function text(value: unknown): string | undefined {
  if (typeof value === "number") return String(value);
  return typeof value === "string" && value !== "" ? value : undefined;
}

function bag(value: unknown): Bag {
  return isObject(value) ? value : {};
}
