import * as pulumi from "@pulumi/pulumi";
import type { State } from "./deployed.ts";

/**
 * Reads the resources of a stack in this project.
 * Source: github.com/pulumi/pulumi, v3.259.0: pkg/resource/deploy/builtins.go, `readStackResourceOutputs`. It omits
 * resources that are about to be deleted.
 */
export async function readState(stack: string): Promise<State> {
  const stackName = `${pulumi.getOrganization()}/${pulumi.getProject()}/${stack}`;
  const { outputs } = await pulumi.runtime.invoke("pulumi:pulumi:readStackResourceOutputs", { stackName });
  return outputs ?? {};
}

/** Returns the state of another stack; empty if the stack does not exist. */
export async function readStateOf(stack: string): Promise<State> {
  try {
    return await readState(stack);
  } catch (error) {
    if (/unknown stack|no stack named/.test(String(error))) return {};
    throw error;
  }
}
