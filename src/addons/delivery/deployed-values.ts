/**
 * Finds the chart value that Orrery has deployed, as opposed to a manual edit that `pulumi refresh` has copied into the
 * state. Pure functions.
 */
import { valueAt } from "../../config/schema-tree.ts";
import type { AddonRecord } from "../../model/addon-records.ts";
import type { DeployedChart, KubernetesObject } from "../../model/facts.ts";
import { isSetByOtherTool } from "../../model/field-managers.ts";
import { inputsField } from "./stored-inputs.ts";

interface DeployedValue {
  value: unknown;
  /**
   * Names the object in which another tool has set the value. The value may then differ from what Orrery deployed.
   * @default Orrery has deployed it
   */
  editedIn?: string;
}

/**
 * The field that holds the chart values, by kind. If it holds YAML text, a single value has no field manager of its
 * own.
 */
const valueFields = new Map<string, readonly string[]>([
  ["Application", ["spec", "source", "helm", "valuesObject"]],
  ["ApplicationSet", ["spec", "template", "spec", "source", "helm", "values"]],
  ["ConfigMap", ["data", "values.yaml"]],
  ["HelmRelease", ["spec", "values"]],
]);

/**
 * Returns the deployed value at a path; undefined if it is unknown or not set. `record` has the values that Orrery
 * stored in the outputs of `PlatformAddons` when it deployed the add-on. The chart's resource is only read if the value
 * is missing there.
 */
export function deployedValue(
  path: readonly string[],
  record: AddonRecord | undefined,
  { values, resource = {} }: Pick<DeployedChart, "values" | "resource"> = {},
): DeployedValue | undefined {
  const recorded = record?.fixed?.[path.join(".")];
  if (recorded !== undefined) return { value: recorded };
  const { kind, metadata } = resource as Partial<KubernetesObject>;
  // Prefer the inputs of a Helm release: a refresh leaves them unchanged, unlike those of other resources. After an
  // import they can be empty, and `values` is used.
  const inputs = kind === undefined ? (valueAt(resource, [inputsField, "values"]) ?? {}) : {};
  const value = valueAt(Object.keys(inputs).length > 0 ? inputs : values, path);
  if (value === undefined) return undefined;
  const field = valueFields.get(kind ?? "");
  const isEdited = field && isSetByOtherTool(resource, [...field, ...path]);
  return { value, ...(isEdited && { editedIn: `the ${kind} ${metadata?.namespace}/${metadata?.name}` }) };
}
