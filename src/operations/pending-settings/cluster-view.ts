/**
 * The data that a check for settings that are not in effect can read from a running cluster. Checks change nothing, and
 * throw if the cluster does not answer.
 */
import { cli, downstreamCli } from "../../config/command-name.ts";
import type { NodePlan } from "../../model/facts.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { NodeObject } from "../clients/objects.ts";
import type { Talosctl } from "../clients/talosctl.ts";
import type { SeenDisk } from "../observed/storage/disk-contents.ts";
import type { Finding } from "./finding.ts";

export interface ClusterView {
  /** Name of the cluster in commands: `luna`, or `sol/media` for a downstream cluster. */
  stack: string;
  /** The command with which the user runs kubectl against this cluster. */
  kubectl: string;
  /** Nodes that are ready. Nodes that are not ready are reported elsewhere. */
  nodes: readonly NodeObject[];
  /**
   * Lists objects; none if the cluster does not have the type. All checks share the answer.
   * @param type a full resource type: `volumes.longhorn.io`
   * @param where @default all namespaces and labels
   */
  list<T>(type: string, where?: { namespace?: string; selector?: string }): Promise<T[]>;
  /** Returns the disks of one of `nodes`. */
  disks(node: string): Promise<SeenDisk[]>;
  /** Returns the network links of one of `nodes`, including virtual ones. */
  links(node: string): Promise<{ name: string; kind: string }[]>;
}

/** A ready node, with the configuration that it runs. */
export interface NodeView {
  node: GateNode;
  object: NodeObject;
  configuration: string;
  /** The node's settings from the stack file. Absent without a stack file, and for nodes of downstream clusters. */
  plan?: PlannedNode;
  talosctl: Talosctl;
}

export type PlannedNode = Pick<NodePlan, "name" | "vm" | "metal" | "image" | "isKept" | "hostName">;

export interface AddonView {
  name: string;
  namespace: string;
  /**
   * The add-on's Helm values, which Argo CD, Flux or Sveltos may not have applied yet. Only set at the end of `up`,
   * because at other times the stack file can have edits that are not deployed.
   */
  values?: Record<string, unknown>;
}

/** Returns the settings that an add-on has accepted, but that are not in effect. */
export type AddonCheck = (cluster: ClusterView, addon: AddonView) => Promise<Finding[]>;

export function isDownstream(stack: string): boolean {
  return stack.includes("/");
}

/** Returns the command with which the user runs a tool against a cluster. */
export function toolFor(tool: "kubectl" | "talosctl", stack: string): string {
  return isDownstream(stack) ? downstreamCli(tool, stack) : cli(tool);
}
