/** Finds what other tools have installed in the place of an add-on. Pure functions. */
import { isDeepStrictEqual } from "node:util";
import type { KubernetesObject } from "../../../addons/addon.ts";
import { type Footprint, type PlannedRelease, releaseId } from "../../../addons/ownership/footprints.ts";
import type { Owners } from "../../../addons/ownership/owners.ts";
import { refusedStep } from "../../../addons/versions/upgrade-rules.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { idOfObject, placeOf } from "../../../operations/observed/gitops-objects.ts";
import { originOf } from "../../../operations/observed/origin.ts";
import {
  type ChartPlace,
  chartsOf,
  type LiveObject,
  managersOf,
} from "../../../operations/observed/owner-inventory.ts";
import { collides } from "./second-installation.ts";

/** Why listing the add-on in the setting `adopt`, which allows a takeover, is not enough. */
type Obstacle =
  /** Argo CD, Flux or Sveltos would revert the changes, and prune the objects later. */
  | { kind: "delivered"; by: string }
  /** The object would deploy something else, and prune what it has deployed. */
  | { kind: "redirected"; field: string }
  /** Two installations would serve the same volumes. */
  | { kind: "second driver" }
  /** The software does not support the change from the version that runs. */
  | { kind: "version"; addon: string; running: string; reason: string };

export interface Conflict {
  /** Names what was found: `Helm release longhorn-system/longhorn (chart longhorn 1.9.2)`. */
  subject: string;
  /** True if the existing installation has another name or namespace, so that both would run. @default false */
  isElsewhere?: boolean;
  /** True if the two installations have different names or namespaces, and share no objects. @default false */
  isHarmless?: boolean;
  obstacle?: Obstacle;
}

/** Fields of `spec` that decide what an object deploys, by kind. */
const sourceFields: Record<string, string[]> = {
  Application: "source.repoURL source.path source.chart source.targetRevision sources destination".split(" "),
  ApplicationSet: ["generators", "template.metadata.name"],
  ClusterProfile: ["clusterSelector", "helmCharts", "policyRefs"],
  GitRepository: ["url", "ref"],
  HelmRelease: ["releaseName", "targetNamespace", "storageNamespace", "chart.spec.chart", "chartRef"],
  HelmRepository: ["url"],
  Kustomization: ["path", "sourceRef", "targetNamespace"],
  OCIRepository: ["url"],
};

/**
 * Removes from a footprint (the Helm release and objects that an add-on would create) the parts that this stack has
 * already installed, although the state does not have them.
 */
export function withoutOwn({ release, objects, ...rest }: Footprint, owners: Owners): Footprint {
  const own = objects.filter((planned) => {
    const live = owners.inventory.objects.get(idOfObject(planned));
    // The API server records no manager for an object that is applied with only its name, so such an object counts as
    // the stack's own.
    return live && (owners.owns(live, rest.name) || (managersOf(live).length === 0 && isBare(planned)));
  });
  const isTheirNamespace = ({ kind, metadata }: KubernetesObject): boolean =>
    kind === "Namespace" && own.some((each) => !isBare(each) && each.metadata.namespace === metadata.name);
  return {
    ...rest,
    release: release && owners.ownsRelease(releaseId(release)) ? undefined : release,
    objects: objects.filter((each) => !own.includes(each) && !isTheirNamespace(each)),
  };
}

function isBare({ apiVersion: _, kind: __, metadata, ...content }: KubernetesObject): boolean {
  return Object.keys({ ...content, ...metadata.labels, ...metadata.annotations }).length === 0;
}

/** Returns what other tools have installed in an add-on's place. The footprint must come from {@link withoutOwn}. */
export function conflictsOf({ release, objects }: Footprint, owners: Owners): Conflict[] {
  const ofObjects = objects.flatMap((planned): Conflict[] => {
    const live = owners.inventory.objects.get(idOfObject(planned));
    if (!live) return [];
    return [{ subject: describe(live), obstacle: redirection(live, planned) ?? delivery(live, owners) }];
  });
  return [...(release ? ofChart(release, owners) : []), ...ofObjects];
}

function ofChart(planned: PlannedRelease, owners: Owners): Conflict[] {
  const { releases, workloads, objects } = owners.inventory;
  const { volumeDrivers, keptBy } = catalogue().find(({ name }) => name === planned.name) ?? {};
  const secondDriver = (namespace: string = planned.namespace): Obstacle | undefined =>
    volumeDrivers && namespace !== planned.namespace ? { kind: "second driver" } : undefined;
  const ofRelease = (title: string, found: ChartPlace, obstacle?: Obstacle): Conflict[] => {
    const isElsewhere = releaseId(found) !== releaseId(planned);
    if (isElsewhere && (found.chart !== planned.chart || owners.ownsRelease(releaseId(found)))) return [];
    const subject = `${title} (chart ${[found.chart, found.version].filter(Boolean).join(" ") || "unknown"})`;
    if (isElsewhere && !collides(planned, found, owners.inventory)) return [{ subject, isElsewhere, isHarmless: true }];
    const ofPlace = isElsewhere ? secondDriver(found.namespace) : obstacle;
    return [{ subject, isElsewhere, obstacle: ofPlace ?? unsupportedStep(found, planned) }];
  };
  const charts = [
    ...releases.flatMap((each) => ofRelease(`Helm release ${releaseId(each)}`, each)),
    ...owners.foreignDeliverers.flatMap((each) =>
      chartsOf(each).flatMap((chart) => ofRelease(describe(each), chart, { kind: "delivered", by: describe(each) })),
    ),
  ];

  const same = [...planned.workloads, ...planned.others].flatMap((each) => objects.get(idOfObject(each)) ?? []);
  const similar = workloads.filter((each) => !same.includes(each) && isSameSoftware(each, planned));
  const parts = [...same, ...similar].flatMap((live): Conflict[] => {
    if (owners.owns(live, planned.name)) return [];
    const isElsewhere = !same.includes(live);
    const obstacle = isElsewhere ? secondDriver(live.metadata.namespace) : delivery(live, owners);
    // An add-on that exists to replace what Talos has deployed does not conflict with Talos' objects.
    const isOfTalos = keptBy === "Talos" && !originOf(live).release;
    const isHarmless = isElsewhere && !obstacle && !collides(planned, live.metadata, owners.inventory);
    const isNamed = charts.some((each) => isHarmless || !each.isHarmless);
    return obstacle || (!isNamed && !isOfTalos) ? [{ subject: describe(live), isElsewhere, isHarmless, obstacle }] : [];
  });
  return [...charts, ...parts];
}

function unsupportedStep({ chart, version = "" }: ChartPlace, planned: PlannedRelease): Obstacle | undefined {
  // Strip the digest that Flux appends to the version of an OCI chart, because no repository has that version.
  const running = version.replace(/\+.*/, "");
  const step = chart === planned.chart && refusedStep(planned.name, running, planned.version ?? "");
  return step ? { kind: "version", addon: planned.name, running, reason: step.reason } : undefined;
}

function isSameSoftware({ metadata: { name, labels = {} } }: LiveObject, planned: PlannedRelease): boolean {
  return (
    name === (planned.workloads[0]?.metadata.name ?? planned.name) ||
    labels["app.kubernetes.io/name"] === planned.name ||
    labels["helm.sh/chart"]?.replace(/-v?\d+\.\d.*$/, "") === planned.chart
  );
}

function redirection(live: LiveObject, planned: KubernetesObject): Obstacle | undefined {
  const at = ({ spec }: KubernetesObject, path: string): unknown => valueAt(spec, path.split("."));
  const field = sourceFields[live.kind]?.find((path) => !isDeepStrictEqual(at(live, path), at(planned, path)));
  return field === undefined ? undefined : { kind: "redirected", field: `spec.${field}` };
}

/**
 * Returns an obstacle if Argo CD, Flux or Sveltos manages the object. Namespaces are exempt, because two tools can
 * share one.
 */
function delivery(live: LiveObject, owners: Owners): Obstacle | undefined {
  const by = live.kind === "Namespace" ? undefined : owners.delivererOf(live);
  return by === undefined ? undefined : { kind: "delivered", by };
}

function describe(object: LiveObject): string {
  const image = valueAt(object.spec, ["template", "spec", "containers", 0, "image"]);
  return `${object.kind} ${placeOf(object)}${image ? ` (image ${image})` : ""}`;
}
