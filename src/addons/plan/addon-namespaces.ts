/** Moves catalogue add-ons to the namespaces that the stack file chooses, and checks that they can move. */
import { type ClusterConfig, type Problem, pathOf, problemIf } from "../../config/index.ts";
import { isObject } from "../../config/is-object.ts";
import { leavesOf } from "../../config/leaf-values.ts";
import type { Deployed } from "../../model/facts.ts";
import type { Addon, AddonPlan } from "../addon.ts";
import { isChosen } from "./addon-selection.ts";
import { namespaceRefusal } from "./fixed-namespaces.ts";

type Config = Pick<ClusterConfig, "addons" | "labels" | "downstream">;

/**
 * Returns the catalogue with the namespaces of a stack file, and problems with paths below `orrery:cluster`.
 * @param isDownstream whether the add-ons are those of a downstream cluster
 */
export function withNamespaces(
  config: Config,
  catalogue: readonly Addon[],
  isDownstream = false,
): { entries: Addon[]; problems: Problem[] } {
  const problems: Problem[] = [];
  const entries = catalogue.map((addon) => {
    const configured = config.addons[addon.name];
    const wanted = typeof configured === "object" ? configured.namespace : undefined;
    if (wanted === undefined || wanted === addon.namespace.name) return addon;
    const refusal = namespaceRefusal(addon, wanted, config, isDownstream);
    if (refusal) problems.push({ path: `addons.${addon.name}.namespace`, value: wanted, ...refusal });
    else if (addon.name === "envoy-gateway") problems.push(...gatewayProblems(config, wanted));
    return refusal ? addon : moved(addon, wanted);
  });
  const used = new Set(entries.filter((addon) => isChosen(addon, config)).map(({ namespace }) => namespace.name));
  for (const [index, { name, namespace }] of catalogue.entries()) {
    const wanted = entries[index]?.namespace.name ?? namespace.name;
    const isLeft = wanted !== namespace.name && !used.has(namespace.name) && namespace.podSecurity !== undefined;
    if (isLeft) problems.push(...outdatedNames(config, name, namespace.name, wanted));
  }
  return { entries, problems };
}

function moved(addon: Addon, name: string): Addon {
  const { namespace, values, objects, objectsBefore, secrets, provides } = addon;
  /**
   * Replaces the old namespace in Service names and in `namespace` fields.
   * @param parent if set, only a `namespace` directly below this key is replaced
   */
  const move = <T>(value: T, parent?: string, key?: string): T => {
    if (typeof value === "string") return value.replaceAll(`.${namespace.name}.svc`, `.${name}.svc`) as T;
    if (Array.isArray(value)) return value.map((each) => move(each, parent)) as T;
    if (!isObject(value)) return value;
    const isMoved = value.namespace === namespace.name && (parent ?? key) === key;
    const pairs = Object.entries(value).map(([child, each]) => [child, move(each, parent, child)]);
    return { ...Object.fromEntries(pairs), ...(isMoved ? { namespace: name } : {}) };
  };
  return {
    ...addon,
    namespace: namespaceAt(addon, name),
    values: (...args) => move(values?.(...args) ?? {}, "metadata"),
    objects: (...args) => move(objects?.(...args) ?? []),
    objectsBefore: (...args) => move(objectsBefore?.(...args) ?? []),
    secrets: (...args) => move(secrets?.(...args) ?? []),
    provides: (...args) => (provides?.(...args) ?? []).map((each) => each.replace(`:${namespace.name}/`, `:${name}/`)),
  };
}

/**
 * Returns the add-on's namespace under another name, with its Pod Security level. Talos exempts kube-system, and
 * enforces `baseline` in other namespaces.
 */
function namespaceAt({ namespace }: Addon, name: string): Addon["namespace"] {
  return name === "kube-system" ? { name } : { podSecurity: "baseline", ...namespace, name };
}

/**
 * Returns the catalogue with the namespaces in which its add-ons are deployed, so that the checks against data loss
 * look in the right place.
 */
export function withDeployedNamespaces(catalogue: readonly Addon[], namespaceOf: Deployed["namespaceOf"]): Addon[] {
  return catalogue.map((addon) => {
    const name = addon.movable ? namespaceOf?.(addon.name) : undefined;
    return name === undefined ? addon : { ...addon, namespace: namespaceAt(addon, name) };
  });
}

/** Returns settings and values that name a service in the namespace that an add-on has left. */
function outdatedNames({ addons }: Config, addon: string, usual: string, wanted: string): Problem[] {
  const service = new RegExp(`\\.${usual}\\.svc|//[a-z0-9-]+\\.${usual}([:/]|$)`);
  return leavesOf(addons, ["addons"]).flatMap(({ path, leaf }) =>
    problemIf(service.test(String(leaf)), {
      path: pathOf(path),
      value: leaf,
      message: `refers to the namespace ${usual}, but ${addon} is in ${wanted}`,
    }),
  );
}

/**
 * Reports settings that become required when envoy-gateway moves. Other add-ons only fill them in for a gateway in its
 * default namespace.
 */
function gatewayProblems({ addons }: Config, wanted: string): Problem[] {
  const leaves = leavesOf(addons, ["addons"]);
  const paths = new Set(leaves.map(({ path }) => pathOf(path)));
  return leaves.flatMap(({ path, leaf }): Problem[] => {
    const [, addon, part] = path;
    if (part !== "settings") return [];
    const beside = (...keys: string[]) => pathOf([...path.slice(0, -1), ...keys]);
    const [listener, serverName] = [beside("sectionName"), beside("originRequest", "originServerName")];
    // cert-manager needs no listener name, because ACME challenges use the listener without TLS.
    const isRoute = addon !== "cert-manager" && path.slice(-2).join() === "gateway,namespace" && leaf === wanted;
    const isTunnel = addon === "cloudflared" && new RegExp(`^https://[^/.]+\\.${wanted}\\.svc`).test(String(leaf));
    return [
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

/** Rejects another namespace for a deployed add-on: claims cannot move, and Helm would uninstall its storage classes and roles. */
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
  metadata?: { name: string; namespace?: string };
  spec?: {
    targetNamespace?: string;
    destination?: { namespace?: string };
    helmCharts?: { releaseNamespace: string }[];
  };
}

/**
 * Returns the namespaces of deployed add-ons, from the outputs of the resources that install them. An add-on without a
 * chart is found by the workload that has its name.
 */
export function deployedNamespaces(resources: readonly Installer[]): Map<string, string> {
  return new Map(
    resources.flatMap(({ name, namespace, kind, metadata, spec }) => {
      const ofWorkload = kind === "Deployment" || kind === "StatefulSet" ? metadata?.namespace : undefined;
      const ofEngine = spec?.targetNamespace ?? spec?.destination?.namespace ?? spec?.helmCharts?.[0]?.releaseNamespace;
      const place = metadata ? (ofWorkload ?? ofEngine) : namespace;
      return place === undefined ? [] : [[metadata?.name ?? String(name), place] as const];
    }),
  );
}
