/** Asks the user to decide before accounts without a group lose their access to Argo CD or Grafana. Pure functions. */
import type { AddonPlan } from "../../../../addons/addon.ts";
import { everyAccount, isPendingClient } from "../../../../addons/login.ts";
import { mergeValues } from "../../../../addons/merge.ts";
import type { ClusterConfig } from "../../../../config/index.ts";
import { leavesOf } from "../../../../config/leaf-values.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import type { Decision } from "../../../../model/decisions.ts";
import type { Deployed } from "../../../../model/facts.ts";
import { objectsOfAddon } from "../../../charts/delivered-addons.ts";
import { lacksFix } from "../../../fixes/pending-fixes.ts";
import type { Delivered } from "../../../read/delivered.ts";

interface Login {
  title: string;
  group: string;
  /** Path of the value that decides about an account without a group. */
  role: string[];
  /** Returns whether the chart values admit such an account. They come as text, because a template isn't valid YAML. */
  isOpen: (text: string) => boolean;
}

const logins: Record<string, Login> = {
  argocd: {
    title: "Argo CD, with all manifests and pod logs",
    group: "argocd-readers",
    role: ["configs", "rbac", "policy.default"],
    isOpen: (text) => /policy\.default[\\"':\s]*role:readonly/.test(text),
  },
  "kube-prometheus-stack": {
    title: "Grafana, with all metrics",
    group: "grafana-readers",
    role: ["grafana", "grafana.ini", "auth.generic_oauth", "role_attribute_path"],
    isOpen: (text) => text.includes("role_attribute_path") && !text.includes("role_attribute_strict"),
  },
};

/**
 * Returns the risks that the user must still fix or accept in the stack file, and the settings with which the add-ons
 * keep admitting every account until then.
 */
export function undecidedReaders(
  config: ClusterConfig,
  deployed: Deployed | undefined,
  delivered: Delivered,
): { config: ClusterConfig; decisions: Decision[] } {
  const result = { config, decisions: [] as Decision[] };
  for (const { path, leaf } of leavesOf(config)) {
    const [place, name] = [path.slice(0, -3).map(String), String(path.at(-4))];
    const login = Object.hasOwn(logins, name) && path.slice(-3).join(".") === "settings.login.clientId" && logins[name];
    if (!login || isPendingClient(String(leaf))) continue;
    const setting = [...place, "settings", "login", "readerGroup"];
    if ([setting, [...place, "values", ...login.role]].some((each) => valueAt(config, each) !== undefined)) continue;
    const isOpen = clustersAt(place, config).some((cluster) => {
      const objects = objectsOfAddon(delivered(), { addon: name, cluster }, "-values");
      return login.isOpen(JSON.stringify(objects.map(({ spec, data, values }) => [spec, data, values])));
    });
    const canBeOpen =
      deployed &&
      lacksFix(deployed, "loginReaders") &&
      (place[0] !== "addons" || canHaveLogin(deployed, name, login.role));
    if (!isOpen && !canBeOpen) continue;
    result.decisions.push({
      risk: `every account at the issuer can read ${login.title}, and Zitadel lets anyone sign up by default`,
      fix: { set: { [setting.join(".")]: login.group }, note: "users who aren't admins then need this group" },
      accept: { set: { [setting.join(".")]: everyAccount } },
    });
    // Keep the open access only if it is known to exist, or the state was rebuilt. In the other cases, the login is
    // new, or only Git has the add-on's values.
    if (isOpen || deployed?.isRebuilt) {
      const kept = setting.reduceRight<unknown>((value, key) => ({ [key]: value }), everyAccount);
      result.config = mergeValues(result.config, kept as Record<string, unknown>) as ClusterConfig;
    }
  }
  return result;
}

/** Returns the downstream clusters that a setting applies to; undefined stands for the cluster itself. */
function clustersAt([first, second, name]: string[], { downstream }: ClusterConfig): (string | undefined)[] {
  if (first === "addons") return [undefined];
  return second === "clusters" ? [name] : Object.keys(downstream?.clusters ?? {});
}

/** Returns whether a deployed add-on may have a login. If Git delivers it, the state lacks its values, so it may. */
function canHaveLogin({ chartOf, outputs }: Deployed, addon: string, role: string[]): boolean {
  const { values } = chartOf?.(addon) ?? {};
  if (values) return valueAt(values, role) !== undefined;
  return ((outputs?.().addons ?? []) as Pick<AddonPlan, "name">[]).some(({ name }) => name === addon);
}
