/**
 * Finds add-ons that cannot use their delivery, the tool that installs them: Pulumi (`direct`), or one of the engines
 * Argo CD, Flux and Sveltos. The rules are in one place, so that no hint advises what another rule refuses.
 */

import { secretReferences } from "../../config/plain-secrets.ts";
import { toEnable } from "../../config/problems.ts";
import type { ClusterFacts, Problem } from "../addon.ts";
import { deliveries, isByPulumi } from "../delivery/delivery.ts";
import type { Selected } from "./addon-selection.ts";

interface Deliveries {
  selected: readonly Selected[];
  facts: ClusterFacts;
  /** Names of the add-ons that provide each capability. */
  providers: ReadonlyMap<string, string[]>;
}

/** Returns whether only Git manages an add-on, so that Pulumi does not apply it. */
export function isByGit({ delivery }: Selected, { providers }: Deliveries): boolean {
  return providers.has(`git:${delivery}`);
}

/**
 * Reports add-ons whose engine is not installed.
 * @param available returns whether an engine exists although no valid add-on provides it
 */
export function missingEngines(all: Deliveries, available: (delivery: string) => boolean): Problem[] {
  return all.selected.flatMap((one): Problem | [] => {
    const { addon, delivery } = one;
    if (isByPulumi(delivery) || all.providers.has(`delivery:${delivery}`) || available(delivery)) return [];
    // Do not advise enabling a delivery that could not install this add-on anyway. `undeliverable` reports that case.
    if (!isDeliverable(one, all)) return [];
    const needed = gitNeeds(one, all).length > 0;
    return {
      path: `addons.${addon.name}`,
      message: `uses the delivery ${delivery}, which no enabled add-on provides`,
      hint: needed ? directHint(one, all) : `enable addons.${delivery}, or set delivery to direct`,
      ...(needed ? {} : { edits: [toEnable(delivery)] }),
    };
  });
}

export function undeliverable(all: Deliveries): Problem[] {
  return all.selected.flatMap((one): Problem[] => {
    const { addon, delivery } = one;
    if (isByPulumi(delivery)) return [];
    if (!deliveries().some(({ name }) => name === delivery)) {
      const message = `uses the delivery ${delivery}, which no feature in src/features.ts provides`;
      return [{ path: `addons.${addon.name}`, message, hint: "set delivery to direct" }];
    }
    const problems = referencesOf(one, all).map((path) => ({
      path,
      message: `cannot refer to a secret, because ${delivery} delivers ${addon.name}`,
      hint: `${directHint(one, all)}, or use a Secret in the cluster`,
    }));
    const reason = addon.undeliverable?.(all.facts);
    if (reason === undefined) return problems;
    // The hint cannot advise `direct` for a downstream cluster, because Pulumi installs nothing there.
    const hint = all.facts.clusterApi ? "use another release" : directHint(one, all);
    return [{ path: `addons.${addon.name}`, message: `cannot be installed by ${delivery}: ${reason}`, hint }];
  });
}

/** Reports add-ons that Pulumi applies and that depend on one that only Git manages. */
export function gitDependencyProblems(all: Deliveries): Problem[] {
  const applied = all.selected.filter((one) => !isByGit(one, all));
  return applied.flatMap((one) =>
    gitNeeds(one, all).map(({ addon, delivery }): Problem => {
      const isNeeded = applied.some((other) => other !== one && needsOf(other, all).flat().includes(one));
      const toGit =
        isDeliverable(one, all) && !isNeeded ? `set addons.${one.addon.name}.delivery to ${delivery}, or ` : "";
      return {
        path: `addons.${one.addon.name}`,
        message: `is applied by Pulumi and needs ${addon.name}, which only Git manages: Pulumi cannot detect when it is ready`,
        hint: toGit + directHint(one, all),
      };
    }),
  );
}

function isDeliverable(one: Selected, all: Deliveries): boolean {
  return !one.addon.directOnly && !one.addon.undeliverable?.(all.facts) && referencesOf(one, all).length === 0;
}

/** Returns the paths of secrets in chart values. Argo CD, Flux and Sveltos would get those secrets in plain text. */
function referencesOf({ addon, values }: Selected, { facts }: Deliveries): string[] {
  // Downstream clusters have their own check.
  return facts.clusterApi ? [] : [...secretReferences(values, ["addons", addon.name, "values"]).values()];
}

/** Returns the add-ons that provide each capability, such as `cni`, that this add-on needs before it is applied. */
function needsOf({ addon, settings }: Selected, { selected, facts, providers }: Deliveries): Selected[][] {
  return (addon.needs?.(facts, settings) ?? [])
    .filter(({ anytime }) => !anytime)
    .map(({ capability }) => selected.filter((other) => providers.get(capability)?.includes(other.addon.name)));
}

/** Returns one providing add-on for each need that is only met by add-ons that Git alone manages. */
function gitNeeds(one: Selected, all: Deliveries): Selected[] {
  const unmet = needsOf(one, all).filter((providers) => providers.every((other) => isByGit(other, all)));
  return [...new Set(unmet.flatMap((providers) => providers.slice(0, 1)))];
}

/** Returns the hint to set `direct` for an add-on, and for all add-ons from Git that it needs. */
function directHint(one: Selected, all: Deliveries): string {
  const moved = new Set([one]);
  for (const each of moved) for (const needed of gitNeeds(each, all)) moved.add(needed);
  const keys = [...moved].flatMap(({ addon, delivery }) =>
    isByPulumi(delivery) ? [] : `addons.${addon.name}.delivery`,
  );
  return `set ${new Intl.ListFormat("en-GB").format(keys)} to direct`;
}
