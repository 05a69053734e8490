import { readStackFiles } from "../../../src/config/load.ts";
import { Reboot } from "../../../src/features/hosts/operations/reboot.ts";
import { messageOf } from "../../../src/model/message.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";
import type { TestSite } from "./site.ts";

/**
 * Does what `orrery reboot luna <node>` does, while another command has opened the lab.
 * @returns its error, or `rebooted`
 */
export function rebootMeanwhile(site: TestSite, node: string): Promise<string> {
  const { facts, config } = planCluster("luna", readStackFiles(site.folder));
  const nodes = facts.nodes.map(({ name, role, addresses: [address = ""] }) => ({ name, role, address }));
  const talosconfig = async () => site.read(".orrery/lab/luna/talosconfig");
  const cluster = { name: "luna", talos: facts.release.talos, nodes, talosconfig };
  return Reboot.onRequest({ ...config.rollout, cluster, endpoint: facts.addresses.endpoint, log() {} }, [node]).then(
    () => "rebooted",
    messageOf,
  );
}
