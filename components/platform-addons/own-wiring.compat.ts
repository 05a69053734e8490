/** Supports programs that pass parts of `planCluster` to the components, as the manual described up to version 1.3. */
import * as pulumi from "@pulumi/pulumi";
import { directCharts, provideArchives } from "../../catalogue/charts/provide-archives.ts";
import type { DeliveryHooksArgs } from "../../catalogue/delivery/delivery-hooks.ts";
import { isMocked } from "../../operations/sdk-patches/mock-monitor.ts";

type Dependencies = pulumi.ComponentResourceOptions["dependsOn"];

/** Downloads the charts. Returns dependencies that also wait for the charts. */
export function afterCharts(
  { addons, folder = process.cwd() }: Pick<DeliveryHooksArgs, "addons" | "folder">,
  dependsOn: Dependencies,
): Dependencies {
  if (isMocked()) return dependsOn;
  return provideArchives(directCharts(addons), folder).then((problems) => {
    // The program can get its charts in another way. If not, the provider fails.
    for (const problem of problems) pulumi.log.warn(problem);
    return dependsOn ?? [];
  }) as Dependencies;
}
