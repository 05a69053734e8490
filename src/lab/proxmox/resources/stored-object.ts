import { type Properties, withoutNotes } from "../../protocol/properties.ts";
import type { ResourceType } from "../../protocol/provider.ts";
import type { DataCenter } from "../datacenter.ts";
import { ProxmoxError } from "../errors.ts";
import { type Definition, define } from "./define.ts";

/** Type of objects that Proxmox only stores by their name. */
interface StoredObject
  extends Pick<Definition, "token" | "type" | "validate" | "replaces" | "deleteBeforeReplace" | "endless"> {
  /** Path of the objects in the API. */
  route: string;
  /** Existing objects by name. */
  all(): Record<string, Properties>;
  /** Returns an object as Proxmox stores it. @throws ProxmoxError if the API refuses it */
  stored?(inputs: Properties): Properties;
  /** Whether the provider adopts an existing object without changing it. @default false */
  isAdopted?: boolean;
}

export function storedObject(dataCenter: DataCenter, type: StoredObject): [string, ResourceType] {
  const { route, all, stored, isAdopted, ...definition } = type;
  const store = (name: string, inputs: Properties) => {
    const object = withoutNotes(stored?.(inputs) ?? inputs);
    all()[name] = object;
    return object;
  };
  return define({
    ...definition,
    async create(inputs) {
      const name = String(inputs.name);
      const outputs = await dataCenter.call(`POST ${route}`, name, () => {
        const found = all()[name];
        if (found && !isAdopted) throw new ProxmoxError(500, `'${name}' already exists`);
        return found ?? store(name, inputs);
      });
      return { id: name, outputs };
    },
    read: (id, inputs) =>
      dataCenter.call(`GET ${route}/{id}`, id, () => {
        const current = all()[id];
        return current && { id, inputs: { ...inputs, ...current }, outputs: current };
      }),
    update: (id, _olds, _outputs, news) =>
      dataCenter.call(`PUT ${route}/{id}`, id, () => {
        if (!all()[id]) throw new ProxmoxError(500, `'${id}' does not exist`);
        return store(id, news);
      }),
    delete: (id) =>
      dataCenter.call(`DELETE ${route}/{id}`, id, () => {
        delete all()[id];
      }),
  });
}
