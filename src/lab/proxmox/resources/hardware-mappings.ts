import { z } from "zod";
import type { Properties } from "../../protocol/properties.ts";
import type { ResourceType } from "../../protocol/provider.ts";
import { withSome } from "../../schema/check-inputs.ts";
import type { DataCenter } from "../datacenter.ts";
import { storedObject } from "./stored-object.ts";

export function mappingResources(dataCenter: DataCenter): [string, ResourceType][] {
  const { state } = dataCenter;
  state.usbMappings ??= {};
  const pciPath = /^[a-f0-9]{4,}:[a-f0-9]{2}:[a-f0-9]{2}(\.[a-f0-9])?$/;
  const usbPath = /^\d+-\d+(\.\d+)*$/;
  return [
    mapping(dataCenter, "pci:Pci", () => dataCenter.visible.pciMappings, pciPath),
    mapping(dataCenter, "usb:Usb", () => dataCenter.visible.usbMappings ?? {}, usbPath),
  ];
}

function mapping(
  dataCenter: DataCenter,
  type: string,
  all: () => Record<string, Properties>,
  path: RegExp,
): [string, ResourceType] {
  const id = z.string().regex(/^[0-9A-Fa-f]{4}:[0-9A-Fa-f]{4}$/, "<vendor>:<device>");
  return storedObject(dataCenter, {
    token: `proxmoxve:hardware/mapping/${type}`,
    route: `/cluster/mapping/${type.split(":")[0]}`,
    type: z.looseObject({
      name: z.string().regex(/^[a-zA-Z][a-zA-Z0-9_-]+$/, "letters, digits, - and _"),
      maps: z.array(withSome({ id, path: z.string().regex(path, "the address of a device") })).optional(),
    }),
    all,
    stored(inputs) {
      for (const { node } of (inputs.maps ?? []) as Properties[]) dataCenter.host(String(node));
      return inputs;
    },
  });
}
