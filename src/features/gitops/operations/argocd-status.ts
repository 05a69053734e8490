/**
 * Reads the progress of an Application. Its health is not enough, because it only describes the objects that exist: an
 * Application is also healthy if its chart cannot be loaded, if half of it is applied, and before Argo CD has seen a change.
 * Source: github.com/argoproj/argo-cd, v3.4.4: controller/health.go, state.go (`CompareAppState`).
 */
import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../../config/schema-tree.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import type { ApplicationObject } from "../../../operations/clients/custom-objects.ts";
import { engineTypes } from "../../../operations/clients/custom-objects.ts";
import { listType } from "../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import {
  conditionOf,
  failed,
  pending,
  type Unready,
  wordsOf,
} from "../../../operations/observed/platform/conditions.ts";
import type { DeliveryStatus } from "../../../operations/observed/platform/delivery-status.ts";

/** Returns why an Application is not deployed; empty if it is. */
export function unmetBy({ spec, operation, status = {} }: Partial<ApplicationObject>): string[] {
  const { conditions, health, operationState: last, reconciledAt = "", sync } = status;
  const message = conditions?.map((condition) => condition.message).join("; ") || last?.message;
  if (sync?.status === "Unknown") return [message ?? "Argo CD cannot load the chart"];
  if (!isDeepStrictEqual(withoutNulls(spec?.source), withoutNulls(sync?.comparedTo?.source))) {
    return ["Argo CD has not read the change yet"];
  }
  // Either sign is enough. An Application stays out of sync after a successful sync if a controller changes its
  // objects, and one that was never out of sync has no sync operation.
  const isApplied = sync?.status === "Synced" || (last?.phase === "Succeeded" && reconciledAt >= `${last.finishedAt}`);
  if (operation || !isApplied) return [message ?? "Argo CD is applying it"];
  return health?.status === "Healthy" ? [] : [`its health is ${health?.status}`];
}

/** Argo CD writes the status as a merge patch, which cannot store null. */
function withoutNulls(source: object = {}): unknown {
  return JSON.parse(JSON.stringify(source), (_, value) => value ?? undefined);
}

export const argoReadiness: DeliveryStatus["readiness"] = {
  "argoproj.io/v1alpha1 Application": (object) => ofApplication(object as unknown as ApplicationObject),
  "argoproj.io/v1alpha1 ApplicationSet": (set) => {
    const error = conditionOf(set, "ErrorOccurred", "True") ?? conditionOf(set, "ResourcesUpToDate", "False");
    return error && failed(wordsOf(error));
  },
};

function ofApplication(application: ApplicationObject): Unready | undefined {
  const { conditions = [], operationState: last, health, sync } = application.status ?? {};
  const error = conditions.find(({ type }) => type.endsWith("Error"));
  if (error) return failed(`${error.type}: ${error.message}`);
  const hasFailed = /^(Failed|Error)$/.test(last?.phase ?? "") || (last?.phase === "Running" && last.retryCount);
  if (hasFailed && sync?.status !== "Synced") return failed(wordsOf(last ?? {}));
  if (health?.status === "Degraded") return failed("its health is Degraded");
  if (!sync) return pending("Argo CD has not read it yet");
  const [reason] = valueAt(application, ["spec", "source", "chart"]) ? unmetBy(application) : [];
  if (reason === undefined) return undefined;
  return pending(valueAt(application, ["spec", "syncPolicy", "automated"]) ? reason : "its automatic sync is paused");
}

/** Returns the Applications of Argo CD, whose status has its own comparison. */
export function readApplications(kubeconfig: KubeconfigText): Promise<object[]> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  return explained("cannot read the Applications", listType<object>(kubectl, engineTypes.argocd));
}
