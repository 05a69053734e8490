/** Reports a bare-metal node that has a Secure Boot image, but whose firmware does not enforce Secure Boot. */
import { bootsSecurely } from "../observed/running-image.ts";
import type { NodeView } from "./cluster-view.ts";
import type { Finding } from "./finding.ts";

export async function secureBootFindings({ node, plan, configuration, talosctl }: NodeView): Promise<Finding[]> {
  if (!plan?.metal || !plan.image?.secureBoot || (await bootsSecurely(talosctl, node))) return [];
  const usesTpm = /^[\s-]*tpm:/m.test(configuration);
  return [
    {
      node: node.name,
      kind: "secure-boot",
      reason: "`secureBoot` is set, but the firmware does not enforce it",
      next: () =>
        usesTpm
          ? "turning it on locks every volume with a key in the TPM, so first back them up and remove the node; then enroll the keys, erase its disks, and add it again"
          : "drain the node, enroll the keys, and turn it on: docs/patches.md#secure-boot-and-tpm",
    },
  ];
}
