import * as pulumi from "@pulumi/pulumi";
import { deployCommand } from "../../config/command-name.ts";
import type { SharedFacts } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { fullStackName } from "../../operations/hooks/read-state.ts";
import { isMocked } from "../../operations/sdk-patches/mock-monitor.ts";
import { siteDefaults } from "../charts/kept-defaults.ts";
import { sharedStack } from "../names.ts";
import { readStateOf } from "./read-state.ts";

function notDeployed(): pulumi.RunError {
  return new pulumi.RunError(
    `stack "${fullStackName(sharedStack)}" has no outputs; deploy it first: ${deployCommand(sharedStack)}`,
  );
}

/**
 * Checks that the stack `shared` is deployed. Must run before the stack reference is created, because Pulumi ends the
 * run if a reference names an unknown stack. Other errors are left to the reference.
 * @throws pulumi.RunError if the stack `shared` does not exist or is empty
 */
export async function requireSharedStack(): Promise<void> {
  const state = isMocked() ? undefined : await observe(() => readStateOf(sharedStack));
  if (state?.isKnown && state.value.isEmpty) throw notDeployed();
}

/** Creates the reference to the stack `shared`. A run can only create it once. */
export function sharedReference(): pulumi.StackReference {
  return new pulumi.StackReference(fullStackName(sharedStack));
}

/**
 * Returns secret outputs of the stack `shared` by their keys; undefined for those that it lacks.
 * @param isPlanned whether `shared` was only previewed before this preview. A missing secret then gets a placeholder
 */
export async function readSharedSecrets(
  reference: pulumi.StackReference,
  keys: readonly string[],
  isPlanned: boolean,
): Promise<Record<string, pulumi.Output<string> | undefined>> {
  const entries = keys.map(async (key) => {
    const { secretValue = isPlanned ? "not deployed yet" : undefined } = await reference.getOutputDetails(key);
    return [key, typeof secretValue === "string" ? pulumi.secret(secretValue) : undefined] as const;
  });
  return Object.fromEntries(await Promise.all(entries));
}

/**
 * Reads the outputs of the stack `shared` as plain values, so that names and counts are known in a preview.
 * @param whileMissing result if the stack has not been deployed
 * @throws pulumi.RunError if the stack has not been deployed, and there is no `whileMissing`
 */
export async function readShared(
  whileMissing?: SharedFacts,
  reference: pulumi.StackReference = sharedReference(),
): Promise<SharedFacts> {
  const [releases, images, sdn, orreryDefaults] = await Promise.all(
    ["releases", "images", "sdn", "orreryDefaults"].map(
      async (output) => (await reference.getOutputDetails(output)).value,
    ),
  );
  const defaults = siteDefaults({ releases, orreryDefaults });
  if (releases === undefined || images === undefined) {
    if (whileMissing) return { ...whileMissing, defaults };
    throw notDeployed();
  }
  return { releases, images, sdn, defaults };
}
