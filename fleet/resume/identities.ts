import { isObject } from "../../config/is-object.ts";
import { settingsIn } from "../../facts/api-settings.ts";

/** A property map in an exported state. Secrets are encrypted objects. */
export type Bag = Record<string, unknown>;

/** A resource in an exported state. Other fields are kept unchanged. */
export interface DeploymentResource extends Bag {
  urn: string;
  type: string;
  id?: string;
  custom?: boolean;
  delete?: boolean;
  inputs?: Bag;
  outputs?: Bag;
}

interface ObjectType {
  /** Returns the ID that an object would have; undefined if the inputs do not determine it. */
  id: (inputs: Bag, resources: DeploymentResource[]) => string | undefined;
  /**
   * Inputs that show whether an object with the same ID belongs to this stack. VMs have the cluster in their tags and
   * description. Files have none: only their next creation compares the content. @default unknown
   */
  marks?: string[];
}

/**
 * Types whose object ID can be derived from their inputs. After an interrupted creation, the program searches for the
 * object with this ID. Creating other types of objects twice is harmless, because that overwrites them, checks first,
 * or only computes values. The IDs are those that the providers store after a creation: `SetId` and `plan.ID` in
 * bpg/terraform-provider-proxmox, and `<namespace>/<name>` in pulumi/pulumi-kubernetes.
 */
const objectTypes: Record<string, ObjectType> = {
  "proxmoxve:index/vmLegacy:VmLegacy": { id: ({ vmId }) => text(vmId), marks: ["name", "description", "tags"] },
  "proxmoxve:index/fileLegacy:FileLegacy": { id: uploadedFileId },
  "proxmoxve:download/file:File": { id: (inputs) => volume(inputs, inputs.fileName) },
  "proxmoxve:cluster/firewall/security/groupLegacy:GroupLegacy": { id: ({ name }) => text(name), marks: ["comment"] },
  "proxmoxve:firewall/ipsetLegacy:IpsetLegacy": { id: ({ name }) => text(name), marks: ["comment", "cidrs"] },
  "proxmoxve:firewall/rulesLegacy:RulesLegacy": { id: rulesId, marks: ["rules"] },
  "proxmoxve:hardware/mapping/pci:Pci": { id: ({ name }) => text(name), marks: ["maps", "comment"] },
  "proxmoxve:hardware/mapping/usb:Usb": { id: ({ name }) => text(name), marks: ["maps", "comment"] },
  "proxmoxve:sdn/controller/evpn:Evpn": { id: (inputs) => text(inputs.sdnControllerEvpnId), marks: ["asn", "peers"] },
  "proxmoxve:sdn/zone/evpn:Evpn": { id: ({ resourceId }) => text(resourceId), marks: ["controller", "vrfVxlan"] },
  "proxmoxve:sdn/vnet:Vnet": { id: ({ resourceId }) => text(resourceId), marks: ["zone", "tag", "alias"] },
  "proxmoxve:sdn/subnet:Subnet": { id: subnetId, marks: ["vnet", "gateway"] },
  "kubernetes:helm.sh/v3:Release": { id: ({ namespace, name }) => namespaced(namespace, name) },
};

export function marksOf(type: string): string[] | undefined {
  return objectTypes[type]?.marks;
}

export function identityOf(resource: DeploymentResource, resources: DeploymentResource[]): string | undefined {
  const inputs = resource.inputs ?? {};
  const known = objectTypes[resource.type];
  if (known) return known.id(inputs, resources);
  if (!resource.type.startsWith("kubernetes:")) return undefined;
  const { namespace, name } = bag(inputs.metadata);
  return namespaced(namespace, name);
}

/**
 * Defaults that the provider only adds to the outputs, and never reads. Without them, a file is updated and an applier
 * replaced. Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: fwprovider/nodes/resource_download_file.go and
 * fwprovider/cluster/sdn/applier.
 */
const defaultOutputs: Record<string, Bag> = {
  "proxmoxve:download/file:File": { uploadTimeout: 600, verify: true },
  "proxmoxve:sdn/applier:Applier": { onCreate: true, onDestroy: true },
};

/**
 * Returns a resource as if it had been created with an ID, so that a refresh finds its object. For downloaded files and
 * subnets, the provider takes the ID from the outputs, and not from the request.
 * Source: github.com/pulumi/pulumi-terraform-bridge, pkg/pf/tfbridge/provider_read.go (`refreshResource`).
 */
export function asCreated(resource: DeploymentResource, id: string): DeploymentResource {
  const { type, inputs } = resource;
  const outputs = { ...defaultOutputs[type], ...inputs, ...(type.startsWith("proxmoxve:") ? { id } : {}) };
  return { ...resource, custom: true, id, outputs };
}

/** Returns Proxmox' ID of a subnet, `<zone>-<network>-<prefix length>`; the VNet contains the zone. */
function subnetId({ vnet, cidr }: Bag, resources: DeploymentResource[]): string | undefined {
  const owner = resources.find(
    (resource) => resource.type === "proxmoxve:sdn/vnet:Vnet" && resource.inputs?.resourceId === vnet,
  );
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

/** The provider finds rules by their location and ignores the ID. Recorded rules keep theirs. */
function rulesId(inputs: Bag, resources: DeploymentResource[]): string {
  const place = placeOfRules(inputs);
  const recorded = resources.find(
    (each) => each.type.endsWith(":RulesLegacy") && placeOfRules(each.inputs ?? {}) === place,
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
