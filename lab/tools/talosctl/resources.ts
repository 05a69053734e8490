import type { TalosApi } from "../../talos/api.ts";
import { staticPods } from "../../talos/components.ts";
import { configVersion } from "../../talos/configuration.ts";
import { schematicOfInstaller } from "../../talos/installers.ts";
import { addressesOf } from "../../talos/machines.ts";
import type { Machine } from "../../talos/state.ts";
import { timestamp } from "../../world/clock.ts";
import { ToolFailure } from "../tool.ts";
import type { Session } from "./client.ts";
import { networkOf } from "./network.ts";
import { heldVip, machineStatusOf } from "./services.ts";

interface Kind {
  type: string;
  namespace: string;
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
  links: {
    type: "LinkStatuses.net.talos.dev",
    namespace: "network",
    items: (api, machine) => {
      const { name, hardwareAddr, mtu } = networkOf(api, machine);
      return { [name]: { index: 2, type: "ether", kind: "", hardwareAddr, mtu } };
    },
  },
  routes: {
    type: "RouteStatuses.net.talos.dev",
    namespace: "network",
    // The lab only lists default routes.
    items: (api, machine) => {
      const { name: outLinkName, gateways } = networkOf(api, machine);
      const route = { dst: "", table: "main", priority: 1024, outLinkName };
      return Object.fromEntries(gateways.map((gateway) => [`${gateway}//1024`, { ...route, gateway }]));
    },
  },
  operatorspecs: {
    type: "OperatorSpecs.net.talos.dev",
    namespace: "network",
    items: (_api, { active, hardware: { networkInterface: linkName = "eth0" } }) =>
      active?.usesDhcp ? { [`dhcp4/${linkName}`]: { operator: "dhcp4", linkName } } : {},
  },
  resolvers: {
    type: "ResolverStatuses.net.talos.dev",
    namespace: "network",
    items: (api, machine) => {
      const { dnsServers, searchDomains } = networkOf(api, machine);
      return { resolvers: { dnsServers, searchDomains } };
    },
  },
  timeservers: {
    type: "TimeServerStatuses.net.talos.dev",
    namespace: "network",
    items: (api, machine) => ({ timeservers: { timeServers: networkOf(api, machine).timeServers } }),
  },
  nodename: {
    type: "Nodenames.kubernetes.talos.dev",
    namespace: "k8s",
    items: (_api, { active }) => (active ? { nodename: { nodename: active.nodeName } } : {}),
  },
  systemdisk: {
    type: "SystemDisks.block.talos.dev",
    namespace: "runtime",
    items: (_api, { installed, hardware }) => {
      const diskID = hardware.disks.find(({ isData }) => !isData)?.name;
      return installed ? { "system-disk": { diskID, devPath: `/dev/${diskID}` } } : {};
    },
  },
  platformmetadata: {
    type: "PlatformMetadatas.talos.dev",
    namespace: "runtime",
    items: (_api, { installed }) => (installed ? { platformmetadata: { platform: installed.platform } } : {}),
  },
  securitystate: {
    type: "SecurityStates.talos.dev",
    namespace: "runtime",
    items: (_api, { installed }) => ({ securitystate: { secureBoot: /-secureboot\//.test(installed?.image ?? "") } }),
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
      const { name: linkName, prefixOf } = networkOf(api, machine);
      const prefixes = [...addressesOf(machine), heldVip(api, machine) ?? []].flat().map(prefixOf);
      return Object.fromEntries(prefixes.map((address) => [`${linkName}/${address}`, { address, linkName }]));
    },
  },
  extensions: {
    type: "ExtensionStatuses.runtime.talos.dev",
    namespace: "runtime",
    // The Image Factory adds an extension with the schematic's ID. The lab does not list other extensions.
    items: (_api, machine) => {
      const version = schematicOfInstaller(machine.installed?.image ?? "");
      return version === undefined ? {} : { 0: { image: "", metadata: { name: "schematic", version } } };
    },
  },
};

/** `talosctl get`: prints resources as JSON. @throws ToolFailure if the type does not exist */
export function getResources(
  api: TalosApi,
  { node, machine }: Session,
  [name = "", id]: string[],
  output: string | undefined,
): string {
  const kind = kinds[name];
  if (!kind) throw new ToolFailure(`resource "${name}" is not registered`);
  if (output !== "json") throw new ToolFailure("the lab only supports --output json");
  const { type, namespace } = kind;
  const items = Object.entries(kind.items(api, machine)).filter(([each]) => id === undefined || each === id);
  if (id !== undefined && items.length === 0) {
    throw new ToolFailure(
      `1 error occurred:\n\t* ${node}: rpc error: code = NotFound desc = resource ${type}(${namespace}/${id}@undefined) doesn't exist\n`,
    );
  }
  const common = { created: timestamp(machine.phaseSinceMs), namespace, type };
  const documents = items.map(([each, spec]) => ({ metadata: { ...common, id: each }, node, spec }));
  return documents.map((document) => `${JSON.stringify(document, null, 4)}\n`).join("");
}
