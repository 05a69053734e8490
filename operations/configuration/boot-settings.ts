import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../config/schema-tree.ts";
import { changedPathsOf, documentsOf, mainDocumentOf } from "./configuration-diff.ts";

/**
 * Returns whether a change only takes effect after a reboot. Up to 1.13, Talos reboots for these settings itself.
 * Source: github.com/siderolabs/talos, v1.14.1: v1alpha1_server.go (`ApplyConfiguration` never reboots),
 * v1alpha1_sequencer_tasks.go (`WriteUserFiles`; `StartAllServices` starts the sandbox of workload isolation) and
 * internal/pkg/environment (services get variables when they start).
 */
export function changesBootSettings(running: string, next: string): boolean {
  return !isDeepStrictEqual(bootSettingsOf(running), bootSettingsOf(next));
}

function bootSettingsOf(configuration: string): unknown[] {
  const documentOf = (wanted: string) => documentsOf(configuration).find(({ kind }) => kind === wanted);
  return [
    ...["files", "env"].map((key) => valueAt(mainDocumentOf(configuration), ["machine", key])),
    documentOf("EnvironmentConfig")?.variables,
    documentOf("SecurityProfileConfig")?.workloadIsolation === true,
  ];
}

/** Returns whether a change only names another installer, which an installed node does not read. */
export function changesOnlyInstaller(running: string, next: string): boolean {
  return isDeepStrictEqual(changedPathsOf(running, next), ["machine.install.image"]);
}
