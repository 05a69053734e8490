/** The program's part of an import, which builds a state in several operations of the engine. */
import * as pulumi from "@pulumi/pulumi";
import { orrery } from "../../config/command-name.ts";
import { types } from "../../facts/resource-types.ts";
import type { Purpose } from "../options.ts";
import type { State } from "../read/deployed.ts";

/** @throws RunError for an incomplete state: running nodes would be treated as new, and be changed without the gate */
export function guardImport(stack: string, state: State, importing: Purpose["importing"]): void {
  if (importing) {
    keepNodesUnchanged(importing.controlPlane);
  } else if (Object.values(state).some(({ type }) => type === types.unfinishedImport)) {
    throw new pulumi.RunError(
      `the import of stack ${stack} was interrupted, so its state is incomplete; to finish it, run ${orrery(`import ${stack}`)} again`,
    );
  }
}

/** An import creates two resources that use nodes. The bootstrap only gets its program afterwards. */
function keepNodesUnchanged(controlPlane?: string): void {
  pulumi.runtime.registerStackTransformation(({ type, name, props, opts }) => {
    if (type === types.kubeconfig) return { props: { ...props, node: controlPlane }, opts };
    const isBootstrap = type === types.localCommand && name.endsWith("-bootstrap");
    return isBootstrap ? { props: { ...props, create: "exit 0" }, opts } : undefined;
  });
}
