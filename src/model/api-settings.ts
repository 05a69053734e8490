import { isObject } from "../config/is-object.ts";

/**
 * Some resources call the REST API of Proxmox VE through a command, which gets its settings in `ORRERY_SETTINGS`.
 * Returns these settings from the inputs or outputs of such a resource; undefined for other resources.
 */
export function settingsIn<T>({ environment }: Record<string, unknown> = {}): T | undefined {
  const text = isObject(environment) ? environment.ORRERY_SETTINGS : undefined;
  return typeof text === "string" ? (JSON.parse(text) as T) : undefined;
}
