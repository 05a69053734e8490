import { isDeepStrictEqual } from "node:util";
import { minorNumber } from "../../config/compatibility.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { isReadAtBoot } from "../import/differences.ts";
import { changedPathsOf, changesOf, documentsOf, mainDocumentOf } from "./configuration-diff.ts";
import { namingOf } from "./host-name.ts";

/**
 * Returns whether a change only takes effect after a reboot. Up to 1.13, Talos reboots for these settings itself.
 * Source: github.com/siderolabs/talos, v1.14.1: v1alpha1_server.go (`ApplyConfiguration` never reboots),
 * v1alpha1_sequencer_tasks.go (`WriteUserFiles`; `StartAllServices` starts the sandbox of workload isolation) and
 * internal/pkg/environment (services get variables when they start).
 */
export function changesBootSettings(running: string, next: string): boolean {
  return !isDeepStrictEqual(bootSettingsOf(running), bootSettingsOf(next));
}

/** Returns whether a change will need a reboot on a Talos version that the node does not run yet. */
export function rebootsOn(talos: string, running: string, next: string): boolean {
  const isRebootedByTalos = changesOf(running, next).some(
    ({ document, path }) => document.kind === undefined && isReadAtBoot(path.map(String)),
  );
  return (minorNumber(talos) < 14 && isRebootedByTalos) || changesBootSettings(running, next);
}

function bootSettingsOf(configuration: string): unknown[] {
  const documentOf = (wanted: string) => documentsOf(configuration).find(({ kind }) => kind === wanted);
  return [
    ...["files", "env"].map((key) => valueAt(mainDocumentOf(configuration), ["machine", key])),
    documentOf("EnvironmentConfig")?.variables,
    documentOf("SecurityProfileConfig")?.workloadIsolation === true,
    // No version reboots for another host name, but pods must not run during that change.
    namingOf(configuration),
  ];
}

/** Returns whether a change only names another installer, which an installed node does not read. */
export function changesOnlyInstaller(running: string, next: string): boolean {
  return isDeepStrictEqual(changedPathsOf(running, next), ["machine.install.image"]);
}
