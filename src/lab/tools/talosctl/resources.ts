import { parse, stringify } from "yaml";
import { talosHas } from "../../../config/talos-versions.ts";
import type { TalosApi } from "../../talos/api.ts";
import { staticPods } from "../../talos/components.ts";
import { configVersion } from "../../talos/configuration.ts";
import { blockDevices, discoveredVolumes, diskSpecs, systemDiskOf } from "../../talos/disks.ts";
import { enforcesSecureBoot, schematicOfInstaller } from "../../talos/installers.ts";
import { addressesOf, configurationOf, systemOf, talosVersionOf } from "../../talos/machines.ts";
import { mountStatuses } from "../../talos/mounts.ts";
import type { Machine } from "../../talos/state.ts";
import { timeError, timeServersOf } from "../../talos/uplink.ts";
import { provision } from "../../talos/user-volumes.ts";
import { volumeStatuses } from "../../talos/volumes.ts";
import { timestamp } from "../../world/clock.ts";
import { table } from "../table.ts";
import { notSimulated, ToolFailure } from "../tool.ts";
import type { Session } from "./client.ts";
import { loadedManifests } from "./manifests.ts";
import { networkOf } from "./network.ts";
import { etcdMembershipOf, heldVip, machineStatusOf } from "./services.ts";

interface Kind {
  type: string;
  namespace: string;
  /** Controller that creates the resources. @default not printed */
  owner?: string;
  /** Returns whether the Talos of a machine has the type. @default every version has it */
  isKnown?(machine: Machine): boolean;
  /** Returns the time of their last change. @default not printed */
  updatedMs?(machine: Machine): number;
  /** Returns the specifications of the resources by their ID. That of a machine configuration is text. */
  items(api: TalosApi, machine: Machine): Record<string, unknown>;
}

/** Supported resources of `talosctl get`. */
const kinds: Record<string, Kind> = {
  machineconfig: {
    type: "MachineConfigs.config.talos.dev",
    namespace: "config",
    items: (api, machine) => {
      const configuration = api.activeConfiguration(machine);
      return configuration === undefined ? {} : { v1alpha1: configuration };
    },
  },
  machinestatus: {
    type: "MachineStatuses.runtime.talos.dev",
    namespace: "runtime",
    items: (api, machine) => ({ machine: machineStatusOf(api, machine) }),
  },
  etcdmembershipstatus: {
    type: "EtcdMembershipStatuses.etcd.talos.dev",
    namespace: "etcd",
    isKnown: (machine) => talosHas(talosVersionOf(machine), "etcdMembership"),
    items: (api, machine) => {
      const etcd = etcdMembershipOf(api, machine);
      return etcd ? { etcd } : {};
    },
  },
  manifests: {
    type: "Manifests.kubernetes.talos.dev",
    namespace: "controlplane",
    owner: "k8s.ExtraManifestController",
    items: (api, machine) => Object.fromEntries(loadedManifests(api, machine).map((name) => [`99-${name}`, []])),
  },
  timestatus: {
    type: "TimeStatuses.v1alpha1.talos.dev",
    namespace: "runtime",
    items: (api, machine) => ({
      node: { synced: machine.phase === "running" ? !machine.waitsForTime : !timeError(api.part, machine) },
    }),
  },
  timeservers: {
    type: "TimeServerStatuses.net.talos.dev",
    namespace: "network",
    items: (_api, machine) => ({ timeservers: { timeServers: timeServersOf(machine) } }),
  },
  resolvers: {
    type: "ResolverStatuses.net.talos.dev",
    namespace: "network",
    updatedMs: ({ resolversChangedMs, phaseSinceMs }) => resolversChangedMs ?? phaseSinceMs,
    items: (_api, { active }) => ({ resolvers: { dnsServers: active?.uplink?.nameServers ?? ["1.1.1.1", "8.8.8.8"] } }),
  },
  links: {
    type: "LinkStatuses.net.talos.dev",
    namespace: "network",
    items: (api, machine) => networkOf(api, machine).links,
  },
  routes: {
    type: "RouteStatuses.net.talos.dev",
    namespace: "network",
    // The lab only lists default routes.
    items: (api, machine) => {
      const route = { dst: "", table: "main", priority: 1024 };
      const gateways = [...networkOf(api, machine).gateways];
      return Object.fromEntries(
        gateways.map(([gateway, outLinkName]) => [`${gateway}//1024`, { ...route, gateway, outLinkName }]),
      );
    },
  },
  operatorspecs: {
    type: "OperatorSpecs.net.talos.dev",
    namespace: "network",
    items: (api, machine) => {
      const { leasedLink: linkName } = networkOf(api, machine);
      return linkName ? { [`dhcp4/${linkName}`]: { operator: "dhcp4", linkName } } : {};
    },
  },
  nodename: {
    type: "Nodenames.kubernetes.talos.dev",
    namespace: "k8s",
    items: (_api, machine) => {
      const nodename = configurationOf(machine)?.nodeName;
      return nodename ? { nodename: { nodename } } : {};
    },
  },
  disks: {
    type: "Disks.block.talos.dev",
    namespace: "runtime",
    items: (_api, machine) => diskSpecs(machine),
  },
  systemdisk: {
    type: "SystemDisks.block.talos.dev",
    namespace: "runtime",
    items: (_api, machine) => {
      const diskID = systemDiskOf(machine);
      return diskID ? { "system-disk": { diskID, devPath: `/dev/${diskID}` } } : {};
    },
  },
  volumestatus: {
    type: "VolumeStatuses.block.talos.dev",
    namespace: "runtime",
    items: volumesOf,
  },
  mountstatus: {
    type: "MountStatuses.block.talos.dev",
    namespace: "runtime",
    items: (api, machine) => mountStatuses(machine, volumesOf(api, machine)),
  },
  discoveredvolumes: {
    type: "DiscoveredVolumes.block.talos.dev",
    namespace: "runtime",
    items: (_api, machine) => discoveredVolumes(machine),
  },
  blockdevices: {
    type: "BlockDevices.block.talos.dev",
    namespace: "runtime",
    items: (_api, machine) => blockDevices(machine),
  },
  platformmetadata: {
    type: "PlatformMetadatas.talos.dev",
    namespace: "runtime",
    items: (_api, { installed }) => (installed ? { platformmetadata: { platform: installed.platform } } : {}),
  },
  systeminformation: {
    type: "SystemInformations.hardware.talos.dev",
    namespace: "hardware",
    items: (_api, { hardware: { uuid, productName } }) =>
      uuid || productName ? { systeminformation: { uuid, productName } } : {},
  },
  processors: {
    type: "Processors.hardware.talos.dev",
    namespace: "hardware",
    items: (_api, { hardware: { processor: manufacturer, cores: coreCount } }) =>
      manufacturer ? { "CPU-0": { manufacturer, coreCount } } : {},
  },
  pcidevices: {
    type: "PCIDevices.hardware.talos.dev",
    namespace: "hardware",
    // The lab's PCI devices are all GPUs.
    items: (_api, { hardware: { devices = [] } }) =>
      Object.fromEntries(
        devices
          .filter((device) => /^\w{4}:\w{4}$/.test(device))
          .map((device, index) => [
            `0000:0${index + 1}:00.0`,
            { class_id: "0x03", vendor_id: `0x${device.slice(0, 4)}`, product_id: `0x${device.slice(5)}` },
          ]),
      ),
  },
  memorystats: {
    type: "MemoryStats.perf.talos.dev",
    namespace: "perf",
    // In KiB, without what the kernel has reserved.
    items: (_api, { hardware }) => ({ latest: { total: Math.round(hardware.memoryMiB * 1024 * 0.97) } }),
  },
  version: {
    type: "Versions.runtime.talos.dev",
    namespace: "runtime",
    items: (_api, machine) => ({ version: { version: talosVersionOf(machine) } }),
  },
  securitystate: {
    type: "SecurityStates.talos.dev",
    namespace: "runtime",
    items: (_api, machine) => ({
      securitystate: { secureBoot: enforcesSecureBoot(machine), bootedWithUKI: machine.installed !== undefined },
    }),
  },
  cmdline: {
    type: "KernelCmdlines.runtime.talos.dev",
    namespace: "runtime",
    // With UEFI, iPXE puts the name of the kernel first. A signed image ignores the command line of its loader.
    items: (_api, machine) => {
      const name = machine.netbooted && !enforcesSecureBoot(machine) ? "kernel-amd64 " : "";
      return { cmdline: { cmdline: `${name}talos.platform=${systemOf(machine)?.platform ?? "metal"}` } };
    },
  },
  staticpods: {
    type: "StaticPods.kubernetes.talos.dev",
    namespace: "k8s",
    items: (_api, { active }) => {
      const podOf = (name: string) => {
        const annotations = { [configVersion]: active?.components?.[name]?.version ?? "" };
        return [name, { kind: "Pod", metadata: { name, annotations } }];
      };
      return active?.role === "controlplane" ? Object.fromEntries(staticPods.map(podOf)) : {};
    },
  },
  addresses: {
    type: "AddressStatuses.net.talos.dev",
    namespace: "network",
    items: (api, machine) => {
      const all = [...addressesOf(machine), heldVip(api, machine) ?? []].flat().map(networkOf(api, machine).statusOf);
      return Object.fromEntries(all.map((status) => [`${status.linkName}/${status.address}`, status]));
    },
  },
  extensions: {
    type: "ExtensionStatuses.runtime.talos.dev",
    namespace: "runtime",
    // The Image Factory adds an extension with the schematic and its ID. The lab only knows the content of a factory's images.
    items: (api, machine) => {
      const version = schematicOfInstaller(systemOf(machine)?.image ?? "");
      if (version === undefined) return {};
      const extraInfo = api.world.state.parts.talos?.schematics[version];
      const names: string[] = parse(extraInfo ?? "")?.customization?.systemExtensions?.officialExtensions ?? [];
      const official = names.map((name) => ({ name: name.replace("siderolabs/", ""), version: "1.0.0" }));
      const all = [...official, { name: "schematic", version, extraInfo }];
      return Object.fromEntries(all.map((metadata, index) => [index, { image: "", metadata }]));
    },
  },
};

function volumesOf(api: TalosApi, machine: Machine): Record<string, object> {
  return { ...volumeStatuses(api.activeConfiguration(machine) ?? "", systemDiskOf(machine)), ...provision(machine) };
}

/** `talosctl get`: prints resources, or the text of a configuration. @throws ToolFailure if the type does not exist */
export function getResources(
  api: TalosApi,
  { node, machine }: Session,
  [name = "", id]: string[],
  output = "table",
): string {
  const kind = kinds[name] ?? kinds[`${name}s`] ?? kinds[`${name}es`] ?? kinds[name.replace(/e?s$/, "")];
  if (!kind || kind.isKnown?.(machine) === false) throw new ToolFailure(`resource "${name}" is not registered`);
  const isText = name === "machineconfig" && output === "jsonpath={.spec}";
  if (!["table", "yaml", "json"].includes(output) && !isText) throw notSimulated(`talosctl get --output ${output}`);
  const { type, namespace, owner } = kind;
  const items = Object.entries(kind.items(api, machine)).filter(([each]) => id === undefined || each === id);
  if (id !== undefined && items.length === 0) {
    throw new ToolFailure(
      `1 error occurred:\n\t* ${node}: rpc error: code = NotFound desc = resource ${type}(${namespace}/${id}@undefined) doesn't exist\n`,
    );
  }
  if (isText) return items.map(([, spec]) => `${spec}\n`).join("");
  if (output === "table") {
    // Talos has a few columns for each type. The lab shows all short fields.
    const rows = items.map(([each, spec]) => ({ node, namespace, type, id: each, ...shortFields(spec) }));
    const columns = [...new Set(["node", "namespace", "type", "id", ...rows.flatMap(Object.keys)])];
    const cells = rows.map((row: Record<string, unknown>) => columns.map((column) => String(row[column] ?? "")));
    return table([columns.map((column) => column.toUpperCase()), ...cells]);
  }
  const updated = kind.updatedMs && timestamp(kind.updatedMs(machine));
  const common = { created: timestamp(machine.phaseSinceMs), updated, namespace, owner, type };
  const documents = items.map(([each, spec]) => ({ metadata: { ...common, id: each }, node, spec }));
  if (output === "yaml") return documents.map((document) => stringify(document)).join("---\n");
  return documents.map((document) => `${JSON.stringify(document, null, 4)}\n`).join("");
}

function shortFields(spec: unknown): Record<string, unknown> {
  const fields = Object.entries(typeof spec === "object" ? (spec ?? {}) : {});
  return Object.fromEntries(fields.filter(([key, value]) => key !== "type" && typeof value !== "object"));
}
