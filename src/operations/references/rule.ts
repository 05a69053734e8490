/**
 * Types for the rules that detect when a change breaks an object that depends on an add-on. A "provider" is the
 * add-on's object, such as a Gateway, and a "user" is an object that refers to it, such as an HTTPRoute.
 */
import type { KubernetesObject } from "../../model/facts.ts";

/** The objects that the cluster has after a change. */
export interface Remainder {
  /** All objects of the provider's kind and of its alternatives that are in effect, including those of the user. */
  providers: readonly KubernetesObject[];
  namespaces: readonly KubernetesObject[];
  /** Returns whether a node has some labels, or can get them in this run. @default true */
  hasNodeWith?: (labels: Readonly<Record<string, string>>) => boolean;
}

export interface Loss {
  /** The value that the user refers to, if the provider's name does not say it: an address, or a host name. @default nothing */
  detail?: string;
  /** The user's loss, if it is not the one that {@link Rule.loses} names. @default it is that one */
  loses?: string;
  /** True if something else takes the place of what the user loses. @default false */
  isPartial?: boolean;
}

export interface Rule {
  /** API group of the providers, because other projects also have a `Gateway`. Absent for kinds that Orrery defines. */
  group?: string;
  /** The users' loss: `their address`. */
  loses: string;
  /** Completes "first ...". */
  remedy: string;
  /** Other kinds of the group that can serve the same users. @default none */
  alternatives?: readonly string[];
  /** The value of a chart that must be true for the providers to have an effect. @default they always have one */
  enabledBy?: { addon: string; path: readonly string[] };
  /** Returns the resource types that {@link Rule.lossOf} needs. */
  typesFor(provider: KubernetesObject): readonly string[];
  /** Returns whether an update can take something from a user. If not, the cluster is not asked. */
  narrows(before: KubernetesObject, after: KubernetesObject): boolean;
  /** Returns undefined unless `provider` serves the user, and the remainder does not. */
  lossOf(user: KubernetesObject, provider: KubernetesObject, remainder: Remainder): Loss | undefined;
}
