/** Resolves inputs for hooks and guards, which compare plain values. */
import { setImmediate as nextTurn } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { isOfFamily } from "../../model/resource-types.ts";
import { revealed } from "../../model/secret-marks.ts";

type Values = Record<string, unknown>;

/** Returns inputs as plain values, including the secret ones. Inputs that wait for other resources stay outputs. */
export async function knownInputs(props: Values): Promise<Values> {
  const inputs = Object.fromEntries(Object.entries(props).filter(([, value]) => value !== undefined));
  for (const [key, value] of Object.entries(inputs)) {
    pulumi.output(value as object).apply((known) => {
      inputs[key] = revealed(JSON.parse(JSON.stringify([known]))[0]);
    });
  }
  await nextTurn();
  return { ...inputs };
}

/**
 * Gives a hook the plain inputs of a Kubernetes resource. The SDK passes each input that contains a secret as an output,
 * so one password would hide all values of a chart. Other resources keep these outputs, because their hooks print inputs.
 */
export function withPlainInputs(hook: pulumi.ResourceHookFunction): pulumi.ResourceHookFunction {
  return async (args) => {
    const both = [args.oldInputs, args.newInputs];
    const hasSecret = both.some((inputs) => Object.values(inputs ?? {}).some(pulumi.Output.isInstance));
    if (!hasSecret || !isOfFamily(args.type, "kubernetes")) return hook(args);
    const [oldInputs, newInputs] = await Promise.all(both.map((inputs) => inputs && knownInputs(inputs)));
    return hook({ ...args, ...(oldInputs && { oldInputs }), ...(newInputs && { newInputs }) });
  };
}
