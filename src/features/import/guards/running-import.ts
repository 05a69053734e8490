/** The program's part of an import, which builds a state in several operations of the engine. */
import * as pulumi from "@pulumi/pulumi";
import { types } from "../../../model/resource-types.ts";

/**
 * Keeps an import from changing nodes: the kubeconfig is read from a running control plane node, and the bootstrap only
 * gets its program afterwards.
 */
export function keepNodesUnchanged(controlPlane?: string): void {
  pulumi.runtime.registerStackTransformation(({ type, name, props, opts }) => {
    if (type === types.kubeconfig) return { props: { ...props, node: controlPlane }, opts };
    const isBootstrap = type === types.localCommand && name.endsWith("-bootstrap");
    return isBootstrap ? { props: { ...props, create: "exit 0" }, opts } : undefined;
  });
}
