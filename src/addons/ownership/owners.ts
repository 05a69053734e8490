/**
 * Tells this stack's Kubernetes objects and Helm releases from those of other tools. The state can be incomplete, for
 * example after an interrupted run, so labels and field managers on the live objects count too.
 * Source: github.com/pulumi/pulumi-kubernetes, v4.32.0: provider/pkg/provider/provider.go (`fieldManagerName`), and
 * provider/pkg/version/version.go (the user agent, from which the API server derives the field manager of Helm's
 * records).
 */

import { restoredAnnotation } from "../../model/annotated.ts";
import { isProvider } from "../../model/field-managers.ts";
import {
  type GitReader,
  idOfObject,
  placeOf,
  readersIn,
  readerWith,
} from "../../operations/observed/gitops-objects.ts";
import { isFromRook, originOf } from "../../operations/observed/origin.ts";
import {
  type ChartPlace,
  chartsOf,
  type Inventory,
  type LiveObject,
  type LiveRelease,
  managersOf,
} from "../../operations/observed/owner-inventory.ts";
import { releaseId } from "./footprints.ts";

interface Knowledge {
  /** IDs of the objects and Helm releases in the state. */
  stored: ReadonlySet<string>;
  /** Helm releases of the plan. */
  planned: readonly ChartPlace[];
  /** True for an import, whose stack file can be newer than the cluster. */
  isImport: boolean;
}

/**
 * Determines who owns the objects in `inventory`, which was read from the cluster. A "deliverer" is an object that makes
 * Argo CD, Flux or Sveltos apply other objects, such as an Application or a HelmRelease.
 */
export class Owners {
  readonly inventory: Inventory;
  /** Deliverers that are not the stack's. */
  readonly foreignDeliverers: LiveObject[];
  private readonly known: Knowledge;
  private readonly ownDeliverers: LiveObject[];
  private readonly ownReleases: Set<string>;
  private readonly readers: GitReader[];

  constructor(inventory: Inventory, known: Knowledge) {
    this.inventory = inventory;
    this.known = known;
    const { deliverers, releases } = inventory;
    this.ownDeliverers = deliverers.filter((each) => this.hasOwnMark(each));
    this.foreignDeliverers = deliverers.filter((each) => !this.hasOwnMark(each));
    const handedOver = new Set(this.foreignDeliverers.flatMap(chartsOf).map(releaseId));
    const direct = releases.filter((each) => this.isFromLostRun(each) && !handedOver.has(releaseId(each)));
    this.ownReleases = new Set([...this.ownDeliverers.flatMap(chartsOf), ...direct].map(releaseId));
    const ofKind = (wanted: string): LiveObject[] => deliverers.filter(({ kind }) => kind === wanted);
    this.readers = [...readersIn("flux", ofKind("Kustomization")), ...readersIn("argocd", ofKind("Application"))];
  }

  ownsRelease(id: string): boolean {
    return this.known.stored.has(id) || this.ownReleases.has(id);
  }

  /**
   * Returns whether an existing object is the stack's: it passes `hasOwnMark`, is part of one of the stack's Helm
   * releases, or matches one of the cases below.
   * @param addon name of the add-on that would create the object
   */
  owns(object: LiveObject, addon: string): boolean {
    const { name, annotations = {} } = object.metadata;
    const release = releaseIdOf(object);
    if (this.hasOwnMark(object) || (release !== undefined && this.ownsRelease(release))) return true;
    // A restored volume or database is the stack's: a restore creates it before its add-on is installed.
    if (restoredAnnotation in annotations && this.delivererOf(object) === undefined) return true;
    // A removed add-on or an interrupted change of delivery leaves objects without a Helm release. Such an object is
    // the stack's if the plan has that release, unless the Helm CLI wrote the object.
    const isOrphan = !this.inventory.releases.some((each) => releaseId(each) === release);
    const isPlanned = this.known.planned.some((each) => releaseId(each) === release);
    if (isOrphan && isPlanned && !managersOf(object).includes("helm")) return true;
    // Objects that Rook's operator has created are the stack's if Rook's Helm release is.
    const isOfOwnRook = isFromRook(object) && this.ownsRelease("rook-ceph/rook-ceph");
    if (isOfOwnRook && isOrphan && this.delivererOf(object) === undefined) return true;

    // Argo CD, Flux or Sveltos can apply the files of `render` before `up` runs. The objects that they create from
    // those files are the stack's too.
    const { application, kustomization } = originOf(object);
    return this.ownDeliverers.some((deliverer) => {
      const [own, charts] = [deliverer.metadata.name, chartsOf(deliverer)];
      const hasObjects = own === `${addon}-objects` || own === `${addon}-before`;
      if (object.kind === "Namespace") return hasObjects || charts.some(({ namespace }) => namespace === name);
      if (deliverer.kind === "Application") return charts.length > 0 && own === application;
      return hasObjects && (deliverer.kind === "ClusterProfile" || kustomization === own);
    });
  }

  /** Returns the name of the deliverer that applies an object; undefined if there is none. */
  delivererOf(object: LiveObject): string | undefined {
    const isInstalled = (chart: ChartPlace): boolean => releaseId(chart) === releaseIdOf(object);
    const installer = this.foreignDeliverers.find((each) => chartsOf(each).some(isInstalled));
    return installer ? `${installer.kind} ${placeOf(installer)}` : readerWith(object, this.readers)?.name;
  }

  /**
   * Returns whether an object is in the state, was written by Pulumi's Kubernetes provider, or is one that Orrery
   * generates for Argo CD, Flux or Sveltos.
   */
  private hasOwnMark(object: LiveObject): boolean {
    const isRendered = originOf(object, this.inventory.deliverers).kind === "orrery";
    return isRendered || this.known.stored.has(idOfObject(object)) || managersOf(object).some(isProvider);
  }

  /**
   * Returns whether this stack has installed a Helm release that is missing from its state. Other Pulumi programs leave
   * the same field manager, so outside an import, a deployed release must also have the planned version.
   */
  private isFromLostRun(release: LiveRelease): boolean {
    const planned = this.known.planned.find((each) => releaseId(each) === releaseId(release));
    if (!planned || !release.managers.some(isProvider)) return false;
    const [found, wanted] = [release, planned].map(({ version }) => version?.replace(/^v/, ""));
    return this.known.isImport || !release.isDeployed || found === wanted;
  }
}

/** Returns the Helm release that has applied an object; undefined if there is none. */
function releaseIdOf(object: LiveObject): string | undefined {
  const { release } = originOf(object);
  return release && releaseId(release);
}
