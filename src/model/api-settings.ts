import { isObject } from "../config/is-object.ts";

/** Returns the settings in the inputs or outputs of a resource for the REST API of Proxmox VE; undefined for other resources. */
export function settingsIn<T>({ environment }: Record<string, unknown> = {}): T | undefined {
  const text = isObject(environment) ? environment.ORRERY_SETTINGS : undefined;
  return typeof text === "string" ? (JSON.parse(text) as T) : undefined;
}
