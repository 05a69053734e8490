/** Labels and taints that a node cannot set on itself. */
import { cli } from "../../config/command-name.ts";
import type { ClusterConfig } from "../../config/index.ts";
import type { NodeSettings } from "../../config/node.ts";
import { joinPath, type Problem, pathOf } from "../../config/problems.ts";
import type { Member } from "./node-members.ts";
import { settingsLayers, settingsPlaces } from "./node-settings.ts";

/**
 * Labels in Kubernetes' own domains that a kubelet can set. Source: `kubeletLabels` and `kubeletLabelNamespaces` in
 * pkg/kubelet/apis/well_known_labels.go of kubernetes/kubernetes; the admission plug-in NodeRestriction rejects others,
 * with all changes of the same request.
 */
const permitted =
  /^(([^/]+\.)?(kubelet|node)\.kubernetes\.io\/|(topology|failure-domain\.beta)\.kubernetes\.io\/(zone|region)$|beta\.kubernetes\.io\/instance-type$|kubernetes\.io\/(os|arch|hostname)$)/;
/** The kubelet sets these labels itself, and would overwrite other values with every heartbeat. */
const ofKubelet = /^kubernetes\.io\/(os|arch|hostname)$/;

export function isRestricted(key: string): boolean {
  const domain = key.includes("/") ? key.slice(0, key.indexOf("/")) : "";
  return /(^|\.)(kubernetes|k8s)\.io$/.test(domain) && (!permitted.test(key) || ofKubelet.test(key));
}

/**
 * Reports labels of workers that the kubelet would overwrite. Other restricted labels are allowed, because Orrery sets
 * them as an administrator.
 */
export function kubeletLabelProblems(config: ClusterConfig, members: readonly Member[]): Problem[] {
  const places = settingsPlaces(config, members).filter(({ roles }) => roles.includes("worker"));
  return places.flatMap(({ path, settings: { labels = {} } }) =>
    restrictedLabels(
      `${path}.labels`,
      Object.fromEntries(Object.entries(labels).filter(([key]) => ofKubelet.test(key))),
    ),
  );
}

/** @param instead what the user can do. @default `kubectl label` */
export function restrictedLabels(path: string, labels: object = {}, instead?: string): Problem[] {
  const message = "is a label that Kubernetes does not allow a worker to set on itself";
  return Object.keys(labels)
    .filter(isRestricted)
    .map((key) => {
      const byHand = `use another domain, or set it as an administrator: ${cli("kubectl")} label node <name> ${key}=<value>`;
      const hint = ofKubelet.test(key) ? "remove it: the kubelet sets it" : (instead ?? byHand);
      return { path: joinPath(path, pathOf([key])), message, hint };
    });
}

/** Reports taints that a control plane would lose, because `machine.nodeTaints` has one entry per key. */
export function taintProblems(config: ClusterConfig, members: readonly Member[]): Problem[] {
  return members
    .filter(({ role }) => role === "controlplane")
    .flatMap((member) => {
      const { path, settings } = settingsLayers(config, member).findLast((layer) => layer.settings.taints) ?? {};
      return repeatedTaints(`${path}`, settings);
    });
}

export function repeatedTaints(path: string, settings: NodeSettings | undefined): Problem[] {
  const keys = settings?.taints?.map(({ key }) => key) ?? [];
  return keys.flatMap((key, index) =>
    keys.indexOf(key) === index
      ? []
      : {
          path: `${path}.taints[${index}].key`,
          value: key,
          message: "is used twice, but Talos sets one taint per key on a control plane",
          hint: "remove one of the taints, or use another key",
        },
  );
}
