import { cli } from "../../config/command-name.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { Delivery, KubernetesObject, Values } from "../addon.ts";
import { valuesInTemplate } from "../template-values.ts";

interface ReleaseInputs {
  name: string;
  delivery: Delivery;
  values?: Values;
}

/** Objects with the chart values of an add-on: HelmRelease, Application, and the ConfigMap of a ClusterProfile. */
interface EngineObject extends Pick<KubernetesObject, "metadata"> {
  spec?: { values?: Values; source?: { helm?: { valuesObject?: Values } } };
  data?: Record<string, string>;
}

/**
 * Returns the step without which Argo CD would immediately revert a manual change to the objects of an add-on; empty for
 * other deliveries. The next `up` enables the synchronization again.
 */
export function pauseStep(inputs: unknown): string {
  const { kind, metadata } = inputs as Partial<KubernetesObject>;
  if (kind !== "Application") return "";
  const application = `applications.argoproj.io ${metadata?.name} --namespace ${metadata?.namespace}`;
  const patch = JSON.stringify({ spec: { syncPolicy: { automated: null } } });
  return `pause Argo CD with \`${cli("kubectl")} patch ${application} --type merge --patch '${patch}'\`, `;
}

/** Returns the name and the chart values of an add-on from the inputs of the resource that installs it. */
export function releaseIn(inputs: unknown): ReleaseInputs {
  if (!("metadata" in (inputs as object)))
    return { ...(inputs as Omit<ReleaseInputs, "delivery">), delivery: "direct" };
  const { metadata, spec = {}, data } = inputs as EngineObject;
  const template = data?.["values.yaml"];
  if (template !== undefined) {
    return {
      name: metadata.name.replace(/-values$/, ""),
      delivery: "sveltos",
      // Parsed on demand, because a run compares the values of a few add-ons only.
      get values() {
        return valuesInTemplate(template);
      },
    };
  }
  const { name } = metadata;
  if (spec.values) return { name, delivery: "flux", values: spec.values };
  return { name, delivery: "argocd", values: spec.source?.helm?.valuesObject };
}

const versionPaths = new Map<string, PropertyKey[]>([
  ["Application", ["source", "targetRevision"]],
  ["ApplicationSet", ["template", "spec", "source", "targetRevision"]],
  ["ClusterProfile", ["helmCharts", 0, "chartVersion"]],
  ["HelmRelease", ["chart", "spec", "version"]],
  ["OCIRepository", ["ref", "tag"]],
]);

/** Returns the version of the chart that an object of an engine installs, or a Helm release with these outputs. */
export function chartVersionIn({ kind, spec, version }: Partial<KubernetesObject>): string | undefined {
  const path = versionPaths.get(kind ?? "");
  const found = kind === undefined ? version : path && valueAt(spec, path);
  // The revision of an Application can also be a branch.
  return typeof found === "string" && /^v?\d+\.\d+\.\d/.test(found) ? found : undefined;
}
