import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../config/schema-tree.ts";
import { changedPathsOf, mainDocumentOf } from "./configuration-diff.ts";

/**
 * Returns whether a change only takes effect after a reboot. Up to 1.13, Talos reboots for these settings itself.
 * Source: github.com/siderolabs/talos, v1.14.0-rc.1: v1alpha1_server.go (`ApplyConfiguration` never reboots),
 * v1alpha1_sequencer_tasks.go (`WriteUserFiles`) and internal/pkg/environment (services get variables when they start).
 */
export function changesBootSettings(running: string, next: string): boolean {
  const [before, after] = [mainDocumentOf(running), mainDocumentOf(next)];
  return ["files", "env"].some(
    (key) => !isDeepStrictEqual(valueAt(before, ["machine", key]), valueAt(after, ["machine", key])),
  );
}

/** Returns whether a change only names another installer, which an installed node does not read. */
export function changesOnlyInstaller(running: string, next: string): boolean {
  return isDeepStrictEqual(changedPathsOf(running, next), ["machine.install.image"]);
}
