/**
 * Finds settings that Pulumi passes to the program, but that have no effect. The program reads its settings only from
 * the stack files, because each stack also checks the files of all other stacks, which Pulumi doesn't pass.
 */

import { hasArguments } from "../../../config/hint-context.ts";
import { clusterKey, clusterSchema, pathOf, sharedKey, sharedSchema, stackFileName } from "../../../config/index.ts";
import { isObject } from "../../../config/is-object.ts";
import { withoutMarks } from "../../../config/stack-yaml.ts";
import { credentialKeys, endpointKey, type Variables } from "../../../proxmox/credentials.ts";
import { sharedStack } from "../../names.ts";

const usedKeys: string[] = [...Object.values(credentialKeys), endpointKey];

/**
 * Returns warnings, which never contain values.
 * @param config that Pulumi has for the stack: with `--config`, `--config-file` and the environments of Pulumi ESC
 * @param written returns `config` of a stack's file
 */
export function ignoredSettings(
  stack: string,
  config: Variables,
  written: (stack: string) => Record<string, unknown>,
): string[] {
  const objects = Object.entries({ [clusterKey]: stack, [sharedKey]: sharedStack }).flatMap(([key, owner]) => {
    const text = config[key];
    const paths = text === undefined ? [] : differences(parsed(withoutMarks(text)), written(owner)[key] ?? {}, []);
    if (paths.length === 0) return [];
    const shown = [...paths.slice(0, 5).map((path) => pathOf(path) || "all"), ...(paths.length > 5 ? ["..."] : [])];
    const file = key === clusterKey && stack === sharedStack ? "the file of a cluster" : stackFileName(owner);
    return `settings of ${key} from Pulumi ESC or the command line are ignored (${shown.join(", ")}); set them in ${file}`;
  });
  const keys = Object.keys(config).flatMap((key) => {
    const [, namespace, name = ""] = /^([^:]+):([^.]*)/.exec(key) ?? [];
    if (key === clusterKey || key === sharedKey || usedKeys.includes(key)) return [];
    if (namespace === "proxmoxve") {
      return `${key} is ignored; of this provider's keys, only ${usedKeys.join(", ")} are used, and ${sharedKey} has proxmox.insecure`;
    }
    if (namespace === "kubernetes") return `${key} is ignored, because each cluster has its own provider`;
    if (namespace !== "orrery") {
      return isMisplaced(key, name, config[key])
        ? `${key} is ignored; Orrery only reads orrery:${name}, so move its settings there`
        : [];
    }
    const place =
      name === "cluster" || Object.hasOwn(clusterSchema.shape, name)
        ? clusterKey
        : (name === "shared" || Object.hasOwn(sharedSchema.shape, name)) && sharedKey;
    if (place === clusterKey && hasArguments()) return `${key} is ignored; set it in the arguments of Cluster`;
    return place ? `${key} is ignored; set it inside ${place} in the stack file` : [];
  });
  return [...objects, ...keys];
}

/**
 * Returns whether a key of another namespace holds Orrery's settings. That happens with `pulumi config set --path
 * cluster.id 5`, which uses the project's name as the namespace.
 */
function isMisplaced(key: string, name: string, text = ""): boolean {
  const schema = name === "shared" ? sharedSchema : name === "cluster" && !hasArguments() && clusterSchema;
  const value = parsed(text);
  const settings = isObject(value) ? Object.keys(value) : key.replace(/^.*?:/, "").split(".").slice(1, 2);
  return schema && settings.some((setting) => Object.hasOwn(schema.shape, setting));
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** Returns the paths of values that the file does not have. */
function differences(given: unknown, written: unknown, path: PropertyKey[]): PropertyKey[][] {
  if (Array.isArray(given)) {
    if (!Array.isArray(written) || given.length !== written.length) return [path];
    return given.flatMap((item, index) => differences(item, written[index], [...path, index]));
  }
  if (isObject(given)) {
    const own = isObject(written) ? written : {};
    return Object.entries(given).flatMap(([key, value]) => differences(value, own[key], [...path, key]));
  }
  return isSame(given, written) ? [] : [path];
}

/**
 * Compares a value from Pulumi with the one in the file. Pulumi reads YAML 1.1, where `0644` is octal, `1_000` is a
 * number and `2026-01-31` is a time, and it passes null as text.
 */
function isSame(given: unknown, written: unknown): boolean {
  if (written === undefined) return false;
  if (String(given ?? "") === String(written ?? "") || typeof given !== typeof written) return true;
  if (typeof given === "number") return given === Number.parseInt(String(written), 8);
  return /^\d{4}-\d\d?-\d\d?/.test(String(written)) && /^\d{4}-\d\d-\d\d/.test(String(given));
}
