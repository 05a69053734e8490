/** Add-ons of the catalogue in a namespace that the stack file chooses. */
import { type ClusterConfig, either, type Problem, pathOf, problemIf } from "../config/index.ts";
import { isObject } from "../config/is-object.ts";
import { leavesOf } from "../config/leaves.ts";
import type { Deployed } from "../facts/facts.ts";
import type { Addon, AddonPlan } from "./addon.ts";
import { builtInNamespaces } from "./own-addons.ts";

type Config = Pick<ClusterConfig, "addons" | "downstream">;

/** Returns the catalogue with the namespaces of a stack file, and problems with paths below `orrery:cluster`. */
export function withNamespaces(config: Config, catalogue: readonly Addon[]): { entries: Addon[]; problems: Problem[] } {
  const problems: Problem[] = [];
  const entries = catalogue.map((addon) => {
    const configured = config.addons[addon.name];
    const wanted = typeof configured === "object" ? configured.namespace : undefined;
    if (wanted === undefined || wanted === addon.namespace.name) return addon;
    const refusal = refusalOf(addon, wanted, config, catalogue);
    if (refusal) problems.push({ path: `addons.${addon.name}.namespace`, value: wanted, ...refusal });
    else if (addon.name === "envoy-gateway") problems.push(...gatewayProblems(config, addon.namespace.name, wanted));
    return refusal ? addon : moved(addon, wanted);
  });
  return { entries, problems };
}

function refusalOf(addon: Addon, wanted: string, { downstream }: Config, catalogue: readonly Addon[]) {
  if (!addon.movable) {
    const others = catalogue.filter(({ movable }) => movable).map(({ name }) => name);
    const message = `cannot be set, because charts and other add-ons expect ${addon.name} in its own namespace`;
    return { message, allowed: addon.namespace.name, hint: `you can choose the namespace of ${either(others)}` };
  }
  if (wanted !== "kube-system" && builtInNamespaces.includes(wanted)) {
    return { message: "is a namespace of Kubernetes that is not for add-ons", allowed: "kube-system, or another name" };
  }
  const isCluster = Object.hasOwn(downstream?.clusters ?? {}, wanted);
  return isCluster ? { message: "is the namespace of a downstream cluster", allowed: "another name" } : undefined;
}

function moved(addon: Addon, name: string): Addon {
  const { namespace, objects, objectsBefore, secrets, provides } = addon;
  const move = <T>(value: T): T => {
    if (Array.isArray(value)) return value.map(move) as T;
    if (!isObject(value)) return value;
    const pairs = Object.entries(value);
    return Object.fromEntries(
      pairs.map(([key, each]) => [key, key === "namespace" && each === namespace.name ? name : move(each)]),
    ) as T;
  };
  return {
    ...addon,
    // Talos exempts kube-system from pod security.
    namespace: name === "kube-system" ? { name } : { ...namespace, name },
    objects: (...args) => move(objects?.(...args) ?? []),
    objectsBefore: (...args) => move(objectsBefore?.(...args) ?? []),
    secrets: (...args) => move(secrets?.(...args) ?? []),
    provides: (...args) => (provides?.(...args) ?? []).map((each) => each.replace(`:${namespace.name}/`, `:${name}/`)),
  };
}

/** Other add-ons only recognize the gateway of envoy-gateway in its usual namespace, and complete their settings for it. */
function gatewayProblems({ addons }: Config, usual: string, wanted: string): Problem[] {
  const leaves = leavesOf(addons, ["addons"]);
  const paths = new Set(leaves.map(({ path }) => pathOf(path)));
  return leaves.flatMap(({ path, leaf }): Problem[] => {
    const [, addon, part] = path;
    if (part !== "settings") return [];
    const beside = (...keys: string[]) => pathOf([...path.slice(0, -1), ...keys]);
    const [listener, serverName] = [beside("sectionName"), beside("originRequest", "originServerName")];
    // Challenges of ACME use the listener without TLS.
    const isRoute = addon !== "cert-manager" && path.slice(-2).join() === "gateway,namespace" && leaf === wanted;
    const isTunnel = addon === "cloudflared" && new RegExp(`^https://[^/.]+\\.${wanted}\\.svc`).test(String(leaf));
    return [
      ...problemIf(String(leaf).includes(`.${usual}.svc`), {
        path: pathOf(path),
        value: leaf,
        message: `refers to the namespace ${usual}, but envoy-gateway is in ${wanted}`,
      }),
      ...problemIf(isRoute && !paths.has(listener), {
        path: listener,
        message: "is needed, because the route would also be served without TLS",
        allowed: "a listener such as https",
      }),
      ...problemIf(isTunnel && !paths.has(serverName), {
        path: serverName,
        message: "is needed, because the gateway only accepts the names that it serves",
        allowed: "the host name of this rule",
      }),
    ];
  });
}

/** Rejects another namespace for a deployed add-on: Helm would uninstall its storage classes and roles. */
export function movedProblems({ namespaceOf }: Deployed, addons: readonly AddonPlan[], catalogue: readonly Addon[]) {
  const movable = addons.filter(({ name }) => catalogue.some((entry) => entry.name === name && entry.movable));
  return movable.flatMap(({ name, namespace }): Problem[] => {
    const before = namespaceOf?.(name) ?? namespace.name;
    return problemIf(before !== namespace.name, {
      path: `addons.${name}.namespace`,
      value: namespace.name,
      message: "cannot change while the add-on is deployed",
      allowed: before,
      hint: "to move it, disable the add-on, run `up`, then enable it with the new namespace",
    });
  });
}

interface Installer {
  name?: string;
  namespace?: string;
  kind?: string;
  metadata?: { name: string };
  spec?: {
    targetNamespace?: string;
    destination?: { namespace?: string };
    helmCharts?: { releaseNamespace: string }[];
  };
}

/** Returns the namespaces of deployed charts by add-on, from the outputs of the resources that install them. */
export function deployedNamespaces(resources: readonly Installer[]): Map<string, string> {
  return new Map(
    resources.flatMap(({ name, namespace, metadata, spec }) => {
      const place = metadata
        ? (spec?.targetNamespace ?? spec?.destination?.namespace ?? spec?.helmCharts?.[0]?.releaseNamespace)
        : namespace;
      return place === undefined ? [] : [[metadata?.name ?? String(name), place] as const];
    }),
  );
}
