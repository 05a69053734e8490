/** Returns hints for unknown keys. */
import { z } from "zod";
import { nodeOverride } from "./node.ts";
import { definitionOf, knownKeys, placesOf, schemasAt, valueAt } from "./schema-tree.ts";
import { sharedSchema } from "./shared.ts";
import { either, suggestion } from "./suggest.ts";

/** Names that other tools have for the keys of stack files. */
const otherNames: Record<string, string[]> = {
  addresses: ["ip", "ips", "ipaddress", "address"],
  controlPlanes: ["controlplane", "masters", "master", "servers", "controlplanecount", "mastercount"],
  cores: ["cpu", "cpus", "vcpu", "vcpus", "cpucores", "sockets"],
  count: ["replicas", "nodecount", "size", "quantity", "instances", "desiredsize", "machinecount"],
  diskGiB: ["disksize", "rootdisk", "storagesize", "volumesize"],
  dnsServers: ["nameservers", "nameserver", "dns", "resolvers"],
  host: ["targetnode", "hypervisor", "proxmoxnode", "pvenode"],
  id: ["clusterid"],
  installDisk: ["disk", "installdevice"],
  kubernetes: ["k8s", "kubernetesversion", "k8sversion", "kubeversion"],
  memoryMiB: ["ram", "mem", "memorysize"],
  name: ["clustername", "hostname"],
  nodeSubnets: ["nodecidr", "nodesubnet", "machinenetwork"],
  ntpServers: ["timeservers", "ntp"],
  podSubnets: ["podcidr", "podcidrs", "clustercidr", "podsubnet", "podnetworkcidr"],
  serviceSubnets: ["servicecidr", "servicecidrs", "servicesubnet", "serviceclusteriprange"],
  talos: ["talosversion", "talosctlversion"],
  workers: [
    "nodepools",
    "nodegroups",
    "workerpools",
    "agents",
    "workergroups",
    "workernodes",
    "workercount",
    "nodecount",
  ],
};

/** Options of Proxmox VE for VMs that stack files do not have. */
const vmOptions =
  /^(acpi|affinity|aio|args|bios|cache|cpu(flags|limit|units)|hookscript|hotplug|hugepages|keyboard|protection|rng0?|scsihw|smbios1?|tablet|vga)$/;
const transformHint = "set other options of VMs with a transform: docs/site.md";

/** Returns a hint for an unknown key at a path: a similar key, or the place where it belongs. */
export function keyHint(
  root: z.core.$ZodType,
  value: unknown,
  path: readonly PropertyKey[],
  key: string,
): string | undefined {
  if (path.length === 2 && path[0] === "addons") {
    return (
      suggestion(key, ["settings", "values"]) ?? "values of the chart belong in values, everything else in settings"
    );
  }
  const isPool =
    path.length === (path[0] === "workers" ? 2 : 1) && /^(workers|controlPlanes|nodes)$/.test(String(path[0]));
  const own = ["name", "vmId", "macAddress"].find((name) => new RegExp(`^(host)?${name}(e?s)?$`, "i").test(key));
  if (isPool && own) return `set it for each VM in overrides.<node>.${own}`;
  if (path.at(-1) === "ha" && key === "group") {
    return "Proxmox VE 9 has rules instead of groups, and Orrery creates them: set ha: true, and `hosts` of the pool";
  }
  if (key.startsWith("x-")) return "move anchors above config, to the beginning of the file";
  const schemas = schemasAt(root, value, path);
  const known = knownKeys(schemas);
  const [start = ""] = key.split(":");
  if (start !== key && known.includes(start)) return `write a space after ${start}:`;
  const parts = key.split(".");
  if (parts.length > 1 && known.includes(parts[0] ?? "")) {
    return `nest the parts of this path: ${parts.join(": { ")}: ...${" }".repeat(parts.length - 1)}`;
  }
  if (needsOwnStack(root, path, key)) return ownStackHint;
  const found = valueAt(value, [...path, key]);
  const plain = key.toLowerCase().replace(/[^a-z0-9]/g, "");
  const names = Object.keys(otherNames).filter((name) => otherNames[name]?.includes(plain));
  const here = names.filter((name) => known.includes(name));
  if (here.length > 0) return `did you mean ${either(here.map((name) => `"${name}"`))}?`;
  return (
    suggestion(key, known) ??
    entryHint(schemas, key, found) ??
    [key, ...names].map((name) => placeHint(root, path, name, found)).find((hint) => hint !== undefined) ??
    (known.includes("cpuType") && known.includes("ha") && vmOptions.test(plain) ? transformHint : undefined) ??
    generalHint(path, key)
  );
}

const ownStackHint =
  "machines of Cluster API do not support it; use a cluster with its own stack: docs/clusters.md#add-a-cluster";

/** Returns whether a key under `downstream` is a node setting that only clusters with their own stack support. */
function needsOwnStack(root: z.core.$ZodType, path: readonly PropertyKey[], key: string): boolean {
  const isOfMachines = /^downstream\.(network|clusters\.[^.]+(\.(network|controlPlanes|workers\.[^.]+))?)$/.test(
    path.join("."),
  );
  if (!isOfMachines || ["name", "host", "addresses"].includes(key)) return false;
  const isOfOthers = Object.hasOwn(nodeOverride.shape, key) || ["dhcp", "metal", "overrides"].includes(key);
  return isOfOthers && !placesOf(root, key).some((place) => place.startsWith("downstream"));
}

/** Returns a hint for an entry that is not indented far enough, such as the add-on `argocd` next to `addons`. */
function entryHint(schemas: readonly z.core.$ZodType[], key: string, found: unknown): string | undefined {
  // Other switches, such as `backup: true`, are not add-ons.
  if (found === true)
    return schemas.some((schema) => "addons" in (definitionOf(schema).shape ?? {}))
      ? "add-ons belong in addons"
      : undefined;
  const isEntry = typeof found === "object" && found !== null && Object.keys(found).length > 0;
  if (!isEntry) return undefined;
  const objects = schemas.flatMap((schema) => Object.entries(definitionOf(schema).shape ?? {}));
  const [place] =
    objects.find(([, schema]) => {
      const { valueType } = definitionOf(schema);
      const isFree = valueType === undefined || definitionOf(valueType).type === "unknown";
      return !isFree && z.core.safeParse(schema, { [key]: found }).success;
    }) ?? [];
  return place && `"${key}" belongs in ${place}`;
}

function placeHint(
  root: z.core.$ZodType,
  path: readonly PropertyKey[],
  key: string,
  found: unknown,
): string | undefined {
  const top = definitionOf(root).shape?.[key];
  // The value must be valid at the top level too, because other tools have keys with the same names, such as `machine:
  // q35`.
  const isTop = top && path.length > 0 && path[0] !== "downstream" && z.core.safeParse(top, found).success;
  if (isTop) return `"${key}" belongs directly in orrery:${root === sharedSchema ? "shared" : "cluster"}`;
  const isNear = (place: string) =>
    path[0] === "downstream" || !place.startsWith("downstream") || (place === "downstream" && path.length === 0);
  // For the key `talos`, `installer` is not suggested as its place, because it only repeats the version of the release.
  const places = placesOf(root, key)
    .filter((place) => isNear(place) && !(key === "talos" && place.endsWith(".installer")))
    .slice(0, 3);
  if (places.length > 0) return `"${key}" belongs in ${either(places)}`;
  if (root === sharedSchema || path[0] === "machine") return undefined;
  const shared = placesOf(sharedSchema, key).slice(0, 3);
  return shared.length > 0 ? `"${key}" belongs in ${either(shared)} in Pulumi.shared.yaml` : undefined;
}

function generalHint(path: readonly PropertyKey[], key: string): string | undefined {
  if (path.length === 1 && path[0] === "machine") return "other settings of Talos belong in machine.patches";
  return path.length === 0 && key === "cluster" ? "settings of Talos belong in machine.patches" : undefined;
}
