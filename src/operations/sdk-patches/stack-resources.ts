/**
 * Reads the resources in a stack's state, which the guards need. The public `StackReference` only returns outputs, so
 * this file invokes a built-in function of Pulumi's engine that no SDK exposes. The function is part of the Pulumi CLI,
 * so only calling it shows whether it still exists.
 * Delete this file when the SDK lets a program read the resources in its state.
 * Source: github.com/pulumi/pulumi, v3.259.0: pkg/resource/deploy/builtins.go, `readStackResourceOutputs`.
 */
import * as pulumi from "@pulumi/pulumi";
import { revealed } from "../../model/secret-marks.ts";
import { StoredResources } from "../../model/stored-resources.ts";
import { oldestSdk } from "./supported-sdk.ts";

/**
 * Returns the resources of a stack, except those that are about to be deleted. Secrets look like any other value.
 * @throws pulumi.RunError if the engine does not have the function
 */
export async function readStackResources(stackName: string): Promise<StoredResources> {
  try {
    const { outputs } = await pulumi.runtime.invoke("pulumi:pulumi:readStackResourceOutputs", { stackName });
    const byUrn = revealed<Record<string, { type: string; outputs: Record<string, unknown> }>>(outputs ?? {});
    return StoredResources.of(Object.entries(byUrn).map(([urn, resource]) => ({ ...resource, urn })));
  } catch (error) {
    if (!String(error).includes("unrecognized function name")) throw error;
    throw new pulumi.RunError(
      `this Pulumi CLI is not supported, because it does not let Orrery's guards read the state; install version ${oldestSdk}`,
    );
  }
}
