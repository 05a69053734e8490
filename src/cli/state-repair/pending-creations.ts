import { existsSync, readFileSync } from "node:fs";
import { identityOf } from "../../model/lost-objects.ts";
import { writeAtomically } from "../../util/write-atomically.ts";
import type { DeploymentResource, ExportedState, PendingOperation } from "../state/format.ts";

/** Reads the unresolved interrupted creations from their file. `pulumi stack import` drops them from the state. */
export function readNotes(file: string): PendingOperation[] {
  return existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : [];
}

/** Stores interrupted creations until all of them are resolved, even if this process ends before. */
export function writeNotes(file: string, operations: PendingOperation[]): void {
  writeAtomically(file, JSON.stringify(operations), 0o600);
}

/**
 * Adds the stored creations to a state as pending operations. Removes their resources from an unfinished search, unless
 * other resources depend on them.
 */
export function withNotes(exported: ExportedState, notes: PendingOperation[]): ExportedState {
  if (notes.length === 0) return exported;
  const { deployment = {} } = exported;
  const resources = deployment.resources ?? [];
  const needed = new Set(resources.flatMap(({ dependencies }) => (Array.isArray(dependencies) ? dependencies : [])));
  const open = notes.filter(({ resource }) => !needed.has(resource.urn));
  const isOpen = (each: DeploymentResource): boolean =>
    open.some(({ resource }) => resource.urn === each.urn && identityOf(resource, resources) === each.id);
  return {
    ...exported,
    deployment: {
      ...deployment,
      resources: resources.filter((each) => !isOpen(each)),
      pending_operations: [...(deployment.pending_operations ?? []), ...open],
    },
  };
}
