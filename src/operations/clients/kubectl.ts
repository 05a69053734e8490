import type { KubeconfigPath, KubeconfigText } from "../../model/kubeconfig.ts";
import { messageOf } from "../../model/message.ts";
import { type PrivateFolder, withPrivateFolder } from "../../util/private-folder.ts";
import { run, ToolError } from "../../util/run-tool.ts";
import { commandOf, withoutNoise } from "../../util/tool-errors.ts";
import { discoveryFailure, failedWith } from "./errors.ts";

/**
 * Flag of every command that changes an object of another tool.
 * Source: github.com/fluxcd/kustomize-controller, internal/controller/kustomization_controller.go, and fluxcd/pkg,
 * ssa/patch.go: Flux reverts fields of managers whose names begin with `kubectl`, which is kubectl's default.
 */
export const fieldManager = "--field-manager=orrery";

export type Kubectl = (...args: string[]) => Promise<string>;

/**
 * Returns kubectl with the given credentials.
 * @param kubeconfig path of the file: arguments are visible to every user of the machine
 * @param onStderr receives the error output of a command that has succeeded, which has the server's warnings
 */
export function kubectlFor(
  kubeconfig: KubeconfigPath,
  signal?: AbortSignal,
  onStderr?: (text: string) => void,
): Kubectl {
  return async (...args) => {
    // Allow more time than `--timeout`, so that kubectl can end by itself and report what it has waited for.
    const [limit = "0"] = args.flatMap((arg) => /^--timeout=(\d+)s$/.exec(arg)?.[1] ?? []);
    const timeoutSeconds = Math.max(60, Number(limit) + 30);
    const what = `kubectl ${commandOf(args)}`;
    const server = "Kubernetes";
    const answer = await run("kubectl", ["--kubeconfig", kubeconfig, ...args], {
      timeoutSeconds,
      signal,
      what,
      server,
    });
    if (answer.code === 0) {
      onStderr?.(answer.stderr);
      return answer.stdout;
    }
    const reason = discoveryFailure(args, answer.stderr) ?? withoutNoise(answer.stderr);
    throw new ToolError(reason || `kubectl ended with ${answer.code}`, answer, server);
  };
}

/**
 * Runs `work` with kubectl, and deletes the credentials afterwards.
 * @throws Error that begins with `purpose` and ends with the output of kubectl
 */
export async function withKubectl<T>(
  kubeconfig: KubeconfigText,
  purpose: string,
  work: (kubectl: Kubectl, write: PrivateFolder["write"]) => Promise<T>,
  onStderr?: (text: string) => void,
): Promise<T> {
  try {
    return await withPrivateFolder(async ({ write }) =>
      work(kubectlFor(await write("kubeconfig", kubeconfig), undefined, onStderr), write),
    );
  } catch (error) {
    throw new Error(`${purpose}: ${messageOf(error)}`, { cause: error });
  }
}

/**
 * Changes an object with a JSON merge patch. Its type is a full resource type: `applications.argoproj.io`.
 * @returns false if the object or its kind does not exist
 */
export async function patchObject(
  kubeconfig: KubeconfigText,
  { type, name, namespace }: { type: string; name: string; namespace?: string },
  content: Record<string, unknown>,
): Promise<boolean> {
  const place = namespace === undefined ? name : `${namespace}/${name}`;
  try {
    await withKubectl(kubeconfig, `cannot change ${type} ${place}`, async (kubectl, write) => {
      const file = await write("patch.json", JSON.stringify(content));
      const where = namespace === undefined ? [] : ["--namespace", namespace];
      await kubectl("patch", type, name, ...where, "--type", "merge", "--patch-file", file, fieldManager);
    });
    return true;
  } catch (error) {
    if (failedWith(error, "missing-object", "missing-type")) return false;
    throw error;
  }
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
