/** The states of a `PlatformService`. The lab must match them, because the real programs did. */
import type { Yaml } from "../../src/lab/talos/interface.ts";

export interface ServiceState {
  /** The conditions `Synced` and `Ready` of the service. */
  service: string[];
  /** The same conditions of its `Release`. */
  release: string[];
  /** Status of the Helm release. */
  helm: string | undefined;
}

const synced = "True ReconcileSuccess";
const ready = [synced, "True Available"];
const unready = [synced, "False Creating"];

export const serviceStates = {
  installed: { service: ready, release: ready, helm: "deployed" },
  cannotInstall: { service: unready, release: ["False ReconcileError", "False Creating"], helm: undefined },
  cannotUpgrade: { service: unready, release: ["False ReconcileError", "False Unavailable"], helm: "deployed" },
} satisfies Record<string, ServiceState>;

/** Message of a `Release` whose own namespace is being deleted. */
export const terminatingProblem: RegExp =
  /^connect failed: .* cannot track provider config usage: .* is being terminated$/;

export function conditionOf(object: Yaml, type: string): Yaml {
  return object?.status?.conditions?.find((each: Yaml) => each.type === type) ?? {};
}

export function serviceState(service: Yaml, release: Yaml): ServiceState {
  const conditions = (object: Yaml): string[] =>
    ["Synced", "Ready"].map((type) => conditionOf(object, type)).map(({ status, reason }) => `${status} ${reason}`);
  return { service: conditions(service), release: conditions(release), helm: release?.status?.atProvider?.state };
}
