import type { AddonPlan, Chart, DeliveryName } from "../../../addons/addon.ts";
import { isKeptNamespace, namespacesOf } from "../../../addons/plan/namespaces.ts";

type PlannedFields =
  | "name"
  | "chart"
  | "values"
  | "objectsBefore"
  | "objects"
  | "template"
  | "awaited"
  | "beforeApplications"
  | "timeoutSeconds";

/**
 * An add-on as all delivery engines see it. The Helm release has the same name, namespace and values in all of them and
 * in Pulumi, so that one can take over from another.
 */
export interface DeliveredAddon extends Pick<AddonPlan, PlannedFields> {
  namespace: string;
  /** Labels of the namespace; absent if Kubernetes or another add-on creates it, or if the stack does not own it. */
  namespaceLabels?: Record<string, string>;
  /** Add-ons of the same delivery that must be installed first, sorted. */
  after: string[];
  /** The same for add-ons with a chart; those without one are replaced with their own dependencies. */
  afterReleases: string[];
  /**
   * Number of steps of the same delivery before this one; add-ons of one step are installed in parallel. Add-ons that
   * nothing waits for come last.
   */
  step: number;
  fromGit: boolean;
}

export type DeliveredChart = DeliveredAddon & { chart: Chart };

export function hasChart(addon: DeliveredAddon): addon is DeliveredChart {
  return addon.chart !== undefined;
}

/**
 * Add-ons of one delivery, in order. Dependencies through an add-on of another delivery are kept, although the engine
 * does not know that add-on.
 * @param addons all add-ons of the cluster, in the order in which they are applied
 */
export function deliveredBy(delivery: DeliveryName, addons: readonly AddonPlan[]): DeliveredAddon[] {
  const owned = namespacesOf(addons).filter(({ name }) => !isKeptNamespace(name, addons));
  const labels = new Map(owned.map((namespace) => [namespace.name, namespace.labels]));
  const before = new Map<string, string[]>();
  const releasesBefore = new Map<string, string[]>();
  const steps = new Map<string, number>();
  const delivered: DeliveredAddon[] = [];
  for (const { secrets: _, ...addon } of addons) {
    const { name, chart, namespace, awaited } = addon;
    const mine = addon.delivery === delivery;
    const after = addon.after.flatMap((other) => before.get(other) ?? []);
    const afterReleases = addon.after.flatMap((other) => releasesBefore.get(other) ?? []);
    before.set(name, mine ? [name] : after);
    releasesBefore.set(name, mine && chart ? [name] : afterReleases);
    if (!mine) continue;
    const step = Math.max(-1, ...after.map((other) => steps.get(other) ?? -1)) + 1;
    if (awaited) steps.set(name, step);
    const namespaceLabels = namespace.podSecurity && labels.get(namespace.name);
    delivered.push({
      ...addon,
      namespace: namespace.name,
      namespaceLabels,
      after: [...new Set(after)].sort(),
      afterReleases: [...new Set(afterReleases)].sort(),
      step,
      fromGit: addon.fromGit ?? false,
    });
  }
  const last = Math.max(-1, ...steps.values()) + 1;
  return delivered.map((addon) => (addon.awaited ? addon : { ...addon, step: last }));
}

export function isOci({ repository }: Chart): boolean {
  return repository.startsWith("oci://");
}
