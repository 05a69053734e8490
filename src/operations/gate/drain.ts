/** Cordons and uncordons a node around its drain, and waits until its volumes are detached. */
import { cli } from "../../config/command-name.ts";
import { messageOf } from "../../model/message.ts";
import { observe, optionalDetail } from "../../model/observation.ts";
import { waitUntil } from "../../util/wait.ts";
import { listType } from "../clients/kubectl.ts";
import type { KubernetesNode, KubernetesNodes } from "../clients/kubernetes-nodes.ts";
import type { ClaimObject } from "../clients/objects.ts";
import type { OperationOptions } from "../clients/operation.ts";

/**
 * Cordons a node while `work` runs. If it fails, the node is restored to its previous state.
 * @returns whether this function has cordoned the node, and not a user before
 */
export async function cordonFor(
  node: KubernetesNode,
  kubectl: KubernetesNodes,
  { log }: Pick<OperationOptions, "log">,
  work: () => Promise<void>,
): Promise<boolean> {
  const { name, cordoned } = node;
  if (!cordoned) await kubectl.cordon(name);
  else if (!node.beforeOffline)
    log(`${name} was already cordoned and stays cordoned; to change that, run \`${cli("kubectl")} uncordon ${name}\``);
  try {
    await work();
  } catch (error) {
    throw cordoned ? error : await uncordonAfter(error, name, kubectl);
  }
  return !cordoned;
}

/**
 * Uncordons a node after failed work.
 * @returns the error of the work; also reports if the node is still cordoned
 */
export async function uncordonAfter(error: unknown, name: string, kubectl: KubernetesNodes): Promise<unknown> {
  if ((await observe(() => kubectl.uncordon(name))).isKnown) return error;
  return new Error(`${messageOf(error)}; ${name} is still cordoned, run \`${cli("kubectl")} uncordon ${name}\``, {
    cause: error,
  });
}

/** @throws Error with the volumes that are still attached after the timeout */
export async function waitUntilDetached(
  node: string,
  kubectl: KubernetesNodes,
  timeoutSeconds: number,
  driver?: string,
): Promise<void> {
  const left = await waitUntil(() => kubectl.attachedVolumes({ node, driver }), timeoutSeconds);
  if (left.length === 0) return;
  const claims = await optionalDetail(listType<ClaimObject>(kubectl.kubectl, "persistentvolumeclaims"));
  const nameOf = (volume: string): string => {
    const { metadata } = claims?.find(({ spec }) => spec?.volumeName === volume) ?? {};
    return metadata ? `the volume of ${metadata.namespace}/${metadata.name}` : volume;
  };
  throw new Error(left.map((volume) => `${nameOf(volume)} is still attached to ${node}`).join(", "));
}
