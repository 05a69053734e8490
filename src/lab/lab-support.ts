import type { ClusterConfig, SharedConfig } from "../config/index.ts";
import { featureParts } from "../features.ts";

/** What the lab needs from a feature to simulate the systems that the feature uses. */
export interface LabSupport {
  /** Returns the resource pools that must exist on Proxmox VE before the first `up`. */
  resourcePools?(cluster: ClusterConfig, shared: SharedConfig): string[];
  /** Scripts of its pods that the lab runs instead of imitating them, by the names of their files. */
  scripts?: Readonly<Record<string, string>>;
}

export function labSupport(): readonly LabSupport[] {
  return featureParts("lab");
}

/** @throws Error if no feature has the script */
export function podScript(name: string): string {
  const [script] = labSupport().flatMap(({ scripts }) => scripts?.[name] ?? []);
  if (script === undefined) throw new Error(`no feature has the script ${name}`);
  return script;
}
