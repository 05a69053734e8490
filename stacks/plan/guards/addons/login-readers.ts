/** Asks before the accounts without a group lose their access to Argo CD or Grafana. Pure functions. */
import type { AddonPlan } from "../../../../catalogue/addon.ts";
import { everyAccount, isPendingClient } from "../../../../catalogue/login.ts";
import { leavesOf } from "../../../../config/leaf-values.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import type { Decision } from "../../../../model/decisions.ts";
import type { Deployed } from "../../../../model/facts.ts";
import { lacksFix } from "../../../fixes/pending-fixes.ts";
import type { ClusterPlan } from "../../cluster-plan.ts";

/** `role` is the value that decides about an account without a group. */
const logins: Record<string, { title: string; group: string; role: string[] }> = {
  argocd: {
    title: "Argo CD, with all manifests and pod logs",
    group: "argocd-readers",
    role: ["configs", "rbac", "policy.default"],
  },
  "kube-prometheus-stack": {
    title: "Grafana, with all metrics",
    group: "grafana-readers",
    role: ["grafana", "grafana.ini", "auth.generic_oauth", "role_attribute_path"],
  },
};

/** The plan is already the safe one, so a recovery leaves only the admins with access. */
export function readerDecisions({ config }: ClusterPlan, deployed: Deployed | undefined): Decision[] {
  if (!deployed || !lacksFix(deployed, "loginReaders")) return [];
  return leavesOf(config).flatMap(({ path, leaf }): Decision | [] => {
    const [place, name] = [path.slice(0, -3).map(String), String(path.at(-4))];
    const login = Object.hasOwn(logins, name) && path.slice(-3).join(".") === "settings.login.clientId" && logins[name];
    if (!login || isPendingClient(String(leaf))) return [];
    const setting = [...place, "settings", "login", "readerGroup"];
    const isDecided = [setting, [...place, "values", ...login.role]].some(
      (each) => valueAt(config, each) !== undefined,
    );
    if (isDecided || (place[0] === "addons" && !canHaveLogin(deployed, name, login.role))) return [];
    return {
      risk: `every account at the issuer can read ${login.title}, and Zitadel lets anyone sign up by default`,
      fix: { set: { [setting.join(".")]: login.group }, note: "users who aren't admins then need this group" },
      accept: { set: { [setting.join(".")]: everyAccount } },
    };
  });
}

/** The state does not have the values that Git delivers. */
function canHaveLogin({ chartOf, outputs }: Deployed, addon: string, role: string[]): boolean {
  const { values } = chartOf?.(addon) ?? {};
  if (values) return valueAt(values, role) !== undefined;
  return ((outputs?.().addons ?? []) as Pick<AddonPlan, "name">[]).some(({ name }) => name === addon);
}
