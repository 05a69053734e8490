/**
 * Types for the rules that detect when a change breaks an object that depends on an add-on. A "provider" is the
 * add-on's object, such as a Gateway, and a "user" is an object that refers to it, such as an HTTPRoute.
 */
import type { KubernetesObject } from "../../model/facts.ts";

/** The objects that the cluster has after a change. */
export interface Remainder {
  /** The providers that remain in effect: of the same kind or of an alternative kind, whoever has created them. */
  providers: readonly KubernetesObject[];
  namespaces: readonly KubernetesObject[];
  /** Returns whether a node has these labels, or can get them in this run. @default such a node is assumed to exist */
  hasNodeWith?: (labels: Readonly<Record<string, string>>) => boolean;
}

export interface Loss {
  /** The lost address or host name, for the message. @default the message only names the provider */
  detail?: string;
  /** Replaces {@link Rule.loses} in the message about this user. @default the rule's word is used */
  loses?: string;
  /** True if something else takes the place of what the user loses. @default false */
  isPartial?: boolean;
}

export interface Rule {
  /** API group of the providers, because other projects also have a `Gateway`. Absent for kinds that Orrery defines. */
  group?: string;
  /** Noun for the thing that the users lose, such as `address`. Messages put "their" before it. */
  loses: string;
  /** Advice on how to make the change safely. Messages put "first" before it. */
  remedy: string;
  /** Other kinds of the same API group that can serve the same users. @default none */
  alternatives?: readonly string[];
  /** Helm value of an add-on that must be true for the providers to have an effect. @default no value is needed */
  enabledBy?: { addon: string; path: readonly string[] };
  /** Returns the resource types that {@link Rule.lossOf} needs. */
  typesFor(provider: KubernetesObject): readonly string[];
  /** Returns whether an update of a provider can take something from a user. If not, no live objects are read. */
  narrows(before: KubernetesObject, after: KubernetesObject): boolean;
  /** Returns a loss if `provider` serves the user now, and the objects that remain after the change do not. */
  lossOf(user: KubernetesObject, provider: KubernetesObject, remainder: Remainder): Loss | undefined;
}
