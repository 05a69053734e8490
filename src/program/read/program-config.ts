/**
 * Computes the configuration that Pulumi gives a program, from the stack file and `Pulumi.yaml`.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/workspace/config.go (`mergeConfig`), and in sdk/go/common:
 * workspace/loaders.go, workspace/project.go (`RewriteShorthandConfigValues`) and resource/config/object.go.
 */
import { join } from "node:path";
import { readYamlFile } from "../../config/check-file.ts";
import { isObject } from "../../config/is-object.ts";
import { readYaml } from "../../config/yaml-text.ts";
import type { ProgramConfig } from "../../operations/sdk-patches/mock-config.ts";
import { writtenConfig } from "./stack-config.ts";

/** Begins the text that replaces a secret. */
export const placeholderStart = "mocked-";

/**
 * Secrets are not decrypted, and get a placeholder. Environments of Pulumi ESC are not opened.
 * @param project project name under which the program runs. It inherits the keys of the project in `Pulumi.yaml`
 */
export function programConfig(folder: string, stack: string, project: string): ProgramConfig {
  const { content } = readYaml(readYamlFile(join(folder, "Pulumi.yaml")).text ?? "");
  const { name = project, config: declared } = isObject(content) ? content : {};
  const fullKey = (key: string): string => (key.includes(":") ? key.replace(":config:", ":") : `${name}:${key}`);
  const written = Object.entries(structuredClone(writtenConfig(folder, stack)));
  const config = Object.fromEntries(written.map(([key, value]) => [fullKey(key), value]));
  for (const [key, entry] of Object.entries(isObject(declared) ? declared : {})) {
    const value = isObject(entry) ? (entry.default ?? entry.value) : entry;
    const [, namespace, path = ""] = /^([^:]*):(.*)$/s.exec(fullKey(key)) ?? [];
    const [first, ...rest] = path.split(".");
    if (value !== undefined && value !== null) addDefault(config, [`${namespace}:${first}`, ...rest], value);
  }
  for (const [key, value] of Object.entries(config)) {
    if (key.startsWith(`${name}:`)) config[project + key.slice(key.indexOf(":"))] ??= value;
  }

  const found: ProgramConfig = { values: {}, secretKeys: [] };
  for (const [key, value] of Object.entries(config)) {
    const placeholder = placeholderStart + key.slice(key.indexOf(":") + 1);
    const json = JSON.stringify(value, (_, each) => (isSecure(each) ? placeholder : each));
    found.values[key] = json.startsWith('"') ? JSON.parse(json) : json;
    if (json !== JSON.stringify(value)) found.secretKeys.push(key);
  }
  return found;
}

/**
 * Adds a value from `Pulumi.yaml` unless the stack file has the key. Objects are only merged through keys with dots.
 */
function addDefault(target: Record<string, unknown>, [key = "", ...rest]: string[], value: unknown): void {
  if (!Object.hasOwn(target, key)) target[key] = rest.length > 0 ? {} : value;
  const inner = target[key];
  if (rest.length > 0 && isObject(inner)) addDefault(inner, rest, value);
}

function isSecure(value: unknown): boolean {
  return isObject(value) && Object.keys(value).length === 1 && typeof value.secure === "string";
}
