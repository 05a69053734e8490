import type { TalosApi } from "../../talos/api.ts";
import { staticPods } from "../../talos/components.ts";
import { configVersion } from "../../talos/configuration.ts";
import { schematicOfInstaller } from "../../talos/installers.ts";
import { addressesOf } from "../../talos/machines.ts";
import type { Machine } from "../../talos/state.ts";
import { timestamp } from "../../world/clock.ts";
import { ToolFailure } from "../tool.ts";
import type { Session } from "./client.ts";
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
    // The hypervisor does not report the addresses of VMs.
    items: (_api, { hardware: { key, networkInterface = "eth0" } }) => {
      const [, hardwareAddr = ""] = key.split("metal/");
      return { [networkInterface]: { type: "ether", kind: "", hardwareAddr } };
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
    // The lab lists all addresses as single hosts on the first interface.
    items: (api, machine) => {
      const { networkInterface: linkName = "eth0" } = machine.hardware;
      const prefixes = [...addressesOf(machine), heldVip(api, machine) ?? []]
        .flat()
        .map((each) => `${each}/${each.includes(":") ? 128 : 32}`);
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
