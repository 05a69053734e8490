/**
 * Upgrades the first machine of each hardware kind alone, so that a Talos image that its firmware cannot boot only
 * takes down one node. Nothing is stored, so a resumed upgrade starts with a single machine again. So does the upgrade
 * that follows a trial on canary nodes.
 */
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { specsOf } from "../observed/running-image.ts";
import { observeEach } from "../observed/running-system.ts";

/**
 * Returns a text for each node, which is the same for those with the same model, boot loader and next installer.
 * A node that does not answer gets a unique text.
 */
export async function readKinds(
  nodes: readonly { node: NodeAddress; installer: string }[],
  talosctl: Talosctl,
): Promise<Map<string, string>> {
  const answers = await observeEach(
    nodes.map(({ node }) => node),
    async (node) => {
      const [[board], [security]] = await Promise.all([
        specsOf(talosctl, node, "systeminformation"),
        specsOf(talosctl, node, "securitystate"),
      ]);
      return [board?.manufacturer, board?.productName, security?.bootedWithUKI ?? false];
    },
  );
  return new Map(
    nodes.map(({ node: { name }, installer }) => {
      const answer = answers.get(name);
      return [name, answer?.isKnown ? JSON.stringify([installer, ...answer.value]) : name];
    }),
  );
}

/** Moves the first node of each kind into a separate wave, right before the rest of its wave. */
export function withFirstAlone<Node>(waves: readonly Node[][], kindOf: (node: Node) => unknown): Node[][] {
  const all = waves.flat();
  const isFirst = (node: Node): boolean => all.find((other) => kindOf(other) === kindOf(node)) === node;
  return waves
    .flatMap((wave) => [...wave.filter(isFirst).map((node) => [node]), wave.filter((node) => !isFirst(node))])
    .filter((wave) => wave.length > 0);
}
