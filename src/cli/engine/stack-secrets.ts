/** Finds missing secrets and credentials before an engine starts. Only the engine can decrypt them or open Pulumi ESC. */

import { join } from "node:path";
import { type Problem, type SharedConfig, stackFileName } from "../../config/index.ts";
import { stackContent } from "../../config/stack-yaml.ts";
import { readText } from "../../config/text-file.ts";
import { sharedStack } from "../../program/names.ts";
import { credentialProblems } from "../../program/plan/credentials.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { expectedSecrets, exposedSecrets, inheritedKeys, missingSecrets } from "../../program/plan/secrets.ts";
import { credentialKeys, endpointKey, isTokenKey, type Variables } from "../../proxmox/credentials.ts";
import { configKeys } from "./work-copy.ts";

/** Returns whether a stack file imports environments of Pulumi ESC, which can provide any key. */
export function usesEsc(text: string): boolean {
  return Boolean(stackContent(text)?.environment);
}

/** Returns whether the configuration of a stack can have settings for the connection to Proxmox VE. */
export function hasProxmoxKeys(text: string): boolean {
  const keys: string[] = [...Object.values(credentialKeys), endpointKey];
  return usesEsc(text) || configKeys(text).some((key) => keys.includes(key) || isTokenKey(key));
}

/** Returns the keys of a cluster that the file of the stack `shared` provides. */
export function keysFromShared(folder: string, plan: ClusterPlan): string[] {
  return inheritedKeys(plan).filter((key) => {
    const text = readText(join(folder, stackFileName(sharedStack)));
    return usesEsc(text) || configKeys(text).includes(`orrery:${key}`);
  });
}

/** @param folder with the stack files */
export function secretProblems(stack: string, text: string, plan: ClusterPlan, folder: string): Problem[] {
  const exposed = exposedSecrets(expectedSecrets(plan), stack, stackContent(text)?.config ?? {});
  if (usesEsc(text)) return exposed;
  const keys = configKeys(text).map((key) => key.replace(/^orrery:/, ""));
  return [
    ...exposed,
    ...missingSecrets(expectedSecrets(plan), stack, [...keys, ...keysFromShared(folder, plan)], inheritedKeys(plan)),
  ];
}

/** @param texts of the stack files of a run. The program checks the credentials of stacks that have their own */
export function environmentProblems(env: Variables, shared: SharedConfig, texts: readonly string[]): Problem[] {
  return texts.every(hasProxmoxKeys) ? [] : credentialProblems(env, shared);
}
