import { type Addon, noSettings, secretPlaceholder } from "../../../../src/addons/addon.ts";
import { type AddonPlan, planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { configOf, factsOf } from "../facts.ts";

/** Returns a catalogue entry for tests with the cluster's default delivery. */
function entry(name: string, more: Partial<Addon> = {}): Addon {
  return {
    name,
    description: name,
    sources: [],
    chart: { repository: "https://charts.example.net", name: `${name}-chart`, version: "1.2.3" },
    namespace: { name },
    settings: noSettings,
    values: () => ({}),
    workloads: () => [],
    ...more,
  };
}

/** Uses all features of an entry, with values that contain the cluster's name and ranges. */
export const portal: Addon = entry("portal", {
  namespace: { name: "portal", podSecurity: "restricted" },
  values: ({ name, domain, addresses }) => ({
    replicas: 2,
    host: `portal.${domain}`,
    cluster: { name, api: addresses.endpoint, pods: addresses.podSubnets },
    greeting: "hello {{ .User }}",
  }),
  objects: ({ name }) => [
    {
      apiVersion: "portal.example.net/v1",
      kind: "Page",
      metadata: { name: "start", namespace: "portal" },
      spec: { title: name },
    },
  ],
  needs: () => [{ capability: "cni" }, { capability: "database" }],
  definitions: { "portal.example.net/v1": { namespaced: ["Page"] } },
  secrets: () => [
    {
      configKey: "portalToken",
      description: "a token",
      name: "portal-token",
      namespace: "portal",
      keys: { token: secretPlaceholder },
    },
  ],
  selectedBy: [{ portal: "true" }, { monitoring: "true", fluxcd: "true" }],
});

/** Dependency of the portal; its chart is in an OCI registry. */
export const database: Addon = entry("database", {
  chart: { repository: "oci://registry.example.net/charts", name: "database", version: "4.5.6" },
  needs: () => [{ capability: "cni" }],
  provides: () => ["database"],
});

const network: Addon = entry("network", { provides: () => ["cni"], directOnly: "there is no network before" });

export const exampleCatalogue: readonly Addon[] = [network, database, portal];

/**
 * Returns the example add-ons with the given delivery.
 * @param facts of the cluster. @default those of `sol`
 */
export function examplePlans(delivery: AddonPlan["delivery"], facts = factsOf("sol")): AddonPlan[] {
  const config = configOf({ delivery, addons: { network: true, database: true, portal: true } });
  const { addons, problems } = planAddons(config, facts, exampleCatalogue, "repository");
  if (problems.length > 0) throw new Error(JSON.stringify(problems));
  return addons;
}
