import * as pulumi from "@pulumi/pulumi";
import { ConfigError } from "../../config/problems.ts";
import { isMocked } from "../../operations/sdk-patches/mock-monitor.ts";
import type { Expected } from "../plan/expected-secret.ts";
import { encodingProblems, exposedSecrets, missingSecrets } from "../plan/secrets.ts";
import { placeholderStart } from "./program-config.ts";

/**
 * Returns the values of secrets by configuration key. They are top-level secret keys of the stack file, because Pulumi
 * returns secrets inside an object in plain text.
 * @param inherited values for keys that the stack does not set; undefined if the stack `shared` lacks them too
 * @param written `config` of the stack file, which must not have them in plain text
 * @throws ConfigError with every missing key and the command that sets it
 */
export function readSecrets(
  expected: Expected[],
  stack: string,
  inherited: Record<string, pulumi.Output<string> | undefined> = {},
  written: Record<string, unknown> = {},
): Record<string, pulumi.Output<string>> {
  const config = new pulumi.Config("orrery");
  const keys = new Set(expected.map(({ configKey }) => configKey));
  const present = [...keys].filter((key) => (config.getSecret(key) ?? inherited[key]) !== undefined);
  const problems = missingSecrets(expected, stack, present, Object.keys(inherited));
  problems.push(...exposedSecrets(expected, stack, written));
  const isPlaceholder = (key: string): boolean => isMocked() && config.get(key) === placeholderStart + key;
  problems.push(...encodingProblems(expected, stack, (key) => (isPlaceholder(key) ? undefined : config.get(key))));
  if (problems.length > 0) throw new ConfigError(problems);
  return Object.fromEntries(
    present.map((key) => [key, config.getSecret(key) ?? (inherited[key] as pulumi.Output<string>)]),
  );
}
