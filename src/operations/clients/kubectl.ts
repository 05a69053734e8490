import type { KubeconfigPath } from "../../model/kubeconfig.ts";
import { run, ToolError, type ToolResult } from "../../util/run-tool.ts";
import { commandOf, withoutNoise } from "../../util/tool-errors.ts";
import { discoveryFailure, failedWith } from "./errors.ts";

/**
 * Flag of every command that changes an object of another tool.
 * Source: github.com/fluxcd/kustomize-controller, internal/controller/kustomization_controller.go, and fluxcd/pkg,
 * ssa/patch.go: Flux reverts fields of managers whose names begin with `kubectl`, which is kubectl's default.
 */
export const fieldManager = "--field-manager=orrery";

const server = "Kubernetes";

/** Returns whether kubectl has failed with a message, as opposed to a timeout or a failed request for the kubeconfig. */
export function isKubectlFailure(error: unknown): error is ToolError & { answer: ToolResult } {
  return error instanceof ToolError && error.answer !== undefined && (error.server ?? server) === server;
}

export type Kubectl = (...args: string[]) => Promise<string>;

/**
 * Starts kubectl for `LiveCluster`, with a time limit of 60 seconds.
 * @param kubeconfig path of the file: arguments are visible to every user of the machine
 */
export async function runKubectl(
  kubeconfig: KubeconfigPath,
  args: string[],
  signal?: AbortSignal,
  onWarnings?: (text: string) => void,
): Promise<string> {
  // Allow more time than `--timeout`, so that kubectl can end by itself and report what it has waited for.
  const [limit = "0"] = args.flatMap((arg) => /^--timeout=(\d+)s$/.exec(arg)?.[1] ?? []);
  const timeoutSeconds = Math.max(60, Number(limit) + 30);
  const what = `kubectl ${commandOf(args)}`;
  const answer = await run("kubectl", ["--kubeconfig", kubeconfig, ...args], { timeoutSeconds, signal, what, server });
  if (answer.code === 0) {
    onWarnings?.(answer.stderr);
    return answer.stdout;
  }
  const reason = discoveryFailure(args, answer.stderr) ?? withoutNoise(answer.stderr);
  throw new ToolError(reason || `kubectl ended with ${answer.code}`, answer, server);
}

export async function listObjects<T>(kubectl: Kubectl, ...args: string[]): Promise<T[]> {
  return (JSON.parse(await kubectl("get", ...args, "--output", "json")) as { items: T[] }).items;
}

/** Returns an object; undefined if it does not exist. @param place arguments that identify it */
export async function readObject<T>(kubectl: Kubectl, ...place: readonly string[]): Promise<T | undefined> {
  const text = await kubectl("get", ...place, "--ignore-not-found", "--output", "json");
  return text.trim() === "" ? undefined : JSON.parse(text);
}

/** Returns all objects of a type; none if the cluster does not have the type. */
export async function listType<T>(kubectl: Kubectl, type: string): Promise<T[]> {
  try {
    return await listObjects(kubectl, type, "--all-namespaces");
  } catch (error) {
    if (failedWith(error, "missing-type")) return [];
    throw error;
  }
}

/** Duration of {@link watch}, in seconds. */
export const watchSeconds = 30;

/**
 * Waits up to {@link watchSeconds} for a condition of an object. Returns false if the time runs out.
 * @param place arguments that identify it
 * @param condition in the format of `kubectl wait --for`: `delete`, or `jsonpath={.status.readyReplicas}=3`
 */
export async function watch(kubectl: Kubectl, place: readonly string[], condition: string): Promise<boolean> {
  try {
    await kubectl("wait", ...place, `--for=${condition}`, `--timeout=${watchSeconds}s`);
    return true;
  } catch (error) {
    if (failedWith(error, "wait-timeout")) return false;
    // The object can be deleted before kubectl watches it.
    if (condition === "delete" && failedWith(error, "missing-object")) return true;
    throw error;
  }
}
