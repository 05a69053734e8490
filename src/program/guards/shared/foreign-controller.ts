/**
 * Keeps the program from changing an administrator's EVPN controller. A controller has no comment field that could mark
 * it as Orrery's, so the checks use other evidence. A controller that was never applied can be the leftover of an
 * interrupted `up`. One that is in the state is still Orrery's as long as Orrery's zone exists.
 */

import type { ApiContext } from "../../../../components/network/api-resources.ts";
import { existingObjects } from "../../../../components/network/sdn-objects.ts";
import { storedSdn } from "../../../../components/network/stored-sdn.ts";
import { cliWithoutStack, orrery } from "../../../config/command-name.ts";
import type { SharedConfig } from "../../../config/index.ts";
import { type Finding, finding, refusals } from "../../../model/findings.ts";
import { observe } from "../../../model/observation.ts";
import { types } from "../../../model/resource-types.ts";
import { sharedStack } from "../../names.ts";
import { evpnPeers } from "../../shared/evpn-routing.ts";

interface ListedController {
  controller: string;
  /** `new` until it is applied for the first time. */
  state?: string;
  asn?: number | string;
  peers?: string;
  pending?: Pick<ListedController, "asn" | "peers">;
}

/**
 * Runs before any resource is registered, because the Orrery CLI adopts a matching object whose creation has failed.
 * @returns a refusal if the controller of the stack file exists, and is neither Orrery's nor a leftover
 */
export async function checkForeignController(config: SharedConfig, context: ApiContext): Promise<Finding[]> {
  const { sdn } = config;
  const stored = storedSdn(context.state).controller;
  if (stored) {
    const isUnchanged = stored.asn === sdn?.asn && isSameSet(stored.peers, evpnPeers(config, stored.peers));
    const problem = await observe(() => foreignControllerProblem(config, context));
    if (problem.isKnown) return refusals(problem.value);
    // Without a change to the controller, the run does not need Proxmox VE, so the failed request is not reported.
    return isUnchanged ? [] : [unchecked(problem.reason)];
  }
  if (!sdn) return [];
  const all = await observe(() => context.api.call<ListedController[]>("GET", "/cluster/sdn/controllers?pending=1"));
  if (!all.isKnown) return [unchecked(all.reason)];
  const found = all.value.find(({ controller, state }) => controller === sdn.controller && state !== "deleted");
  if (!found) return [];
  // The resource `sdn-finalizer` is created after this check and before the controller, and the SDN isn't applied until
  // the controller is recorded. So a pending controller next to a stored finalizer is Orrery's leftover.
  const hasStarted = context.state.outputsOf(types.sdnApplier, "sdn-finalizer") !== undefined;
  if (hasStarted && found.state === "new" && Number(found.pending?.asn) === sdn.asn) return [];
  return refusals(
    `the SDN controller ${sdn.controller} already exists, and Orrery did not create it with this state; Proxmox VE allows only one EVPN controller, so delete it or remove \`sdn\`. If the state was lost, run \`${orrery("import shared")}\``,
  );
}

/**
 * Returns why the controller in the state is no longer Orrery's; undefined if it is, or if none exists. Proxmox VE
 * keeps a controller while a zone uses it, so while Orrery's zone exists, the controller can't have been replaced.
 */
export async function foreignControllerProblem(
  config: SharedConfig,
  context: Pick<ApiContext, "api" | "state">,
): Promise<string | undefined> {
  const { api, state } = context;
  const { controller, zone } = storedSdn(state);
  if (!controller) return undefined;
  const all = await api.call<ListedController[]>("GET", "/cluster/sdn/controllers?pending=1");
  const found = all.find((each) => each.controller === controller.id && each.state !== "deleted");
  if (!found) return undefined;
  const { asn, peers: text = "" } = { ...found, ...found.pending };
  const peers = text.split(/[,;\s]+/);
  if (Number(asn) === config.sdn?.asn && isSameSet(peers, evpnPeers(config, peers))) return undefined;
  if (zone && (await existingObjects(api, [zone])).length > 0) return undefined;
  // The controller is Orrery's: the first `up` was interrupted before it applied the SDN.
  if (found.state === "new" && !context.state.outputsOf(types.sdnApplier, "sdn-applier")) return undefined;
  if (!zone && !found.state) {
    // The controller is still Orrery's if a removal was interrupted: the zone's deletion then stays pending, because
    // the SDN is only applied after the controller's deletion.
    const zones = await api.call<{ controller?: string; state?: string }[]>("GET", "/cluster/sdn/zones?pending=1");
    if (zones.some((each) => each.controller === controller.id && each.state === "deleted")) return undefined;
  }
  const forget = `${cliWithoutStack("pulumi")} state delete '${controller.urn}' --target-dependents -s ${sharedStack}`;
  return `the SDN controller ${controller.id} is no longer Orrery's: Orrery's zone is gone, and it has ASN ${asn} and the peers ${peers.join(", ")}; to leave it alone, run \`${forget}\`, and remove \`sdn\``;
}

function unchecked(reason: string): Finding {
  return finding.unknown(`cannot check whether the SDN controller is Orrery's: ${reason}`);
}

function isSameSet(one: readonly string[], other: readonly string[]): boolean {
  return one.toSorted().join() === other.toSorted().join();
}
