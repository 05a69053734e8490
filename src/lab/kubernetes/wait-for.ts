/**
 * The annotation `pulumi.com/waitFor`: after create and update, the provider waits until an object meets the
 * conditions.
 * Source: github.com/pulumi/pulumi-kubernetes: provider/pkg/metadata/overrides.go (formats; all conditions of a list
 * must hold), provider/pkg/await/await.go (ten minutes, or `pulumi.com/timeoutSeconds`).
 */

import { setTimeout } from "node:timers/promises";
import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject } from "../talos/interface.ts";
import type { World } from "../world/world.ts";
import type { ClusterApi, Connection } from "./api.ts";
import { conditionsOf as statusConditions } from "./fields.ts";

const defaultTimeoutSeconds = 600;
/** Real time in which the program can end a blocked drain, before the virtual time runs out. */
const drainGraceMs = 30_000;

type Condition = (object: KubernetesObject) => boolean;

/**
 * Returns the conditions in an object's annotation; empty without it. @throws Error for a format that the provider does
 * not support
 */
function conditionsOf({ metadata }: KubernetesObject): Condition[] {
  const text = annotation(metadata, "waitFor");
  if (text === undefined || annotation(metadata, "skipAwait") === "true") return [];
  const expressions = text.startsWith("[") ? (JSON.parse(text) as string[]) : [text];
  if (expressions.length === 0) throw new Error("at least one condition must be specified");
  return expressions.map(conditionOf);
}

/**
 * Waits until an object meets its conditions, or for its virtual timeout.
 * @param again connects to the cluster again, which runs its controllers
 * @returns why the conditions were not met in time
 */
export async function waitFor(
  world: World,
  object: KubernetesObject,
  again: () => Connection,
  timeoutSeconds: number,
): Promise<string | undefined> {
  const conditions = conditionsOf(object);
  if (conditions.length === 0) return undefined;
  const seconds = timeoutSeconds || Number(annotation(object.metadata, "timeoutSeconds") ?? defaultTimeoutSeconds);
  let api: ClusterApi | undefined;
  const fulfilled = () => {
    api = again().api;
    const live = api?.live(object);
    return live !== undefined && conditions.every((condition) => condition(live));
  };
  const deadlineMs = world.clock.nowMs + 1000 * seconds;
  const seen = new Set<string>();
  const draining = () =>
    (api?.all("machines.cluster.x-k8s.io") ?? [])
      .filter(({ metadata }) => metadata.namespace === object.metadata.namespace)
      .filter((machine) => statusConditions(machine).some(({ reason }) => reason === "DrainingNode"))
      .map(({ metadata }) => metadata.name);
  const hasWorkers = ["MachineDeployment", "TenantCluster"].includes(object.kind);
  const blocked = () => (hasWorkers ? draining().find((name) => !seen.has(name)) : undefined);
  while (await world.clock.until(() => fulfilled() || blocked() !== undefined, deadlineMs - world.clock.nowMs)) {
    if (fulfilled()) return undefined;
    const name = blocked() ?? "";
    seen.add(name);
    for (
      const end = performance.now() + drainGraceMs;
      performance.now() < end && !fulfilled() && draining().includes(name);
    ) {
      await setTimeout(250);
      await world.clock.sleep(1000);
    }
  }
  return "timed out waiting for the condition";
}

/** After it has created a PVC whose class waits for a pod, the provider only accepts the phase Pending (awaiters.go). */
export function isNeverPending(api: ClusterApi, { kind, metadata, spec, status }: KubernetesObject): boolean {
  if (kind !== "PersistentVolumeClaim" || status?.phase !== "Bound") return false;
  const mode = api.get("storage.k8s.io/v1", "StorageClass", spec.storageClassName)?.volumeBindingMode;
  return mode === "WaitForFirstConsumer" && annotation(metadata, "skipAwait") !== "true";
}

/** Parses `condition=...` and `jsonpath=...`. @throws Error for any other format */
export function conditionOf(expression: string): Condition {
  if (expression.startsWith("condition=")) {
    const [type = "", wanted = "True"] = expression.slice("condition=".length).split("=");
    return (object) => {
      const found = statusConditions(object).find(
        (condition) => String(condition.type).toLowerCase() === type.toLowerCase(),
      );
      if (Number(valueAt(found, ["observedGeneration"])) < Number(object.metadata.generation)) return false;
      return String(found?.status).toLowerCase() === wanted.toLowerCase();
    };
  }
  const path = /^jsonpath=\{((?:\.\w+(?:\[\d+\])*)+)\}(?:=(.*))?$/.exec(expression);
  if (path) {
    const [, keys = "", wanted] = path;
    return (object) => {
      const value = valueAt(object, keys.split(/[.[\]]+/).filter(Boolean));
      return wanted === undefined ? value !== undefined : String(value) === wanted;
    };
  }
  if (expression.startsWith("jsonpath=")) throw new Error(`the lab does not support the path in ${expression}`);
  throw new Error(`expected a "jsonpath=" or "condition=" prefix, got "${expression}"`);
}

function annotation(metadata: KubernetesObject["metadata"], name: string): string | undefined {
  return metadata.annotations?.[`pulumi.com/${name}`];
}
