/**
 * Sets the Helm value `upgradeCompatibility` at Cilium's first minor upgrade, so that the chart keeps the defaults of
 * the version that ran before. Later runs keep the deployed value.
 */
import type { AddonPlan } from "../../../addons/addon.ts";
import { deployedValue } from "../../../addons/delivery/deployed-values.ts";
import { chartVersionIn } from "../../../addons/delivery/release-inputs.ts";
import { withContent } from "../../../addons/plan/addon-content.ts";
import { changesXdsMode, compatibilityFor, hasOlderDefaults } from "../../../catalogue/cilium/upgrade-compatibility.ts";
import { minorOf } from "../../../config/compatibility.ts";
import { chartIn, objectsOfAddon } from "../../charts/delivered-addons.ts";
import type { Delivered } from "../../read/delivered.ts";
import { type DownstreamPlace, withKeptWarnings } from "./warnings.ts";

const name = "cilium";
const key = "upgradeCompatibility";

/** @param finished Cilium's version after the last successful `up`, in case a refresh has dropped its Helm release */
export function withCiliumDefaults(
  addons: AddonPlan[],
  delivered: Delivered,
  { downstream, finished }: { downstream?: DownstreamPlace; finished?: string },
): AddonPlan[] {
  const cilium = addons.find((addon) => addon.name === name);
  if (!cilium?.chart) return addons;
  const { version, values } = cilium;
  const [objects, id] = [delivered(), { addon: name, cluster: downstream?.name }];
  const deployed = {
    version: objectsOfAddon(objects, id, "-values").map(chartVersionIn).find(Boolean) ?? finished,
    value: deployedValue([key], undefined, chartIn(objects, id))?.value,
  };
  const kept = key in values ? undefined : compatibilityFor(version, deployed);
  if (kept === undefined) return addons;
  const setting = `${downstream?.pathOfAddon(name) ?? `addons.${name}`}.values.${key}`;
  const exception = changesXdsMode(version, kept) ? `. Either way, the chart sets Envoy's xDS mode to "ads"` : "";
  const warning = `keeps some defaults of Cilium ${kept}, which a rebuilt cluster would not get; set ${setting} to "${kept}", or to "${minorOf(version)}" for the new defaults${exception}`;
  return withKeptWarnings(
    withContent(addons, name, (content) => ({ values: { ...content.values, [key]: kept } })),
    name,
    hasOlderDefaults(version, kept) ? [warning] : [],
  );
}
