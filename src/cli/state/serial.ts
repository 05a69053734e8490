import { types } from "../../model/resource-types.ts";
import { nextSerial, serialIn, serialName } from "../../model/serial.ts";
import { stackOf, urnOf } from "../../model/urn.ts";
import { type ExportedState, resourcesOf, storedIn, withResources } from "./format.ts";

export function serialOf(state: ExportedState): number | undefined {
  return serialIn(storedIn(state));
}

/**
 * Increases the serial number of a state, so that all earlier copies count as outdated.
 * @param others serials that it must exceed
 */
export function withNextSerial(state: ExportedState, ...others: number[]): ExportedState {
  const resources = resourcesOf(state);
  const parent = resources.find(({ type }) => type === types.stack)?.urn;
  if (!parent) return state;
  const urn = urnOf(stackOf(parent), [types.serial], serialName);
  const outputs = { serial: nextSerial(serialOf(state), ...others) };
  if (!resources.some((each) => each.urn === urn))
    return withResources(state, [...resources, { urn, custom: false, type: types.serial, parent, outputs }]);
  return withResources(
    state,
    resources.map((each) => (each.urn === urn ? { ...each, outputs } : each)),
  );
}
