/** The defaults of a cluster whose state is lost. */
import { isDeepStrictEqual } from "node:util";
import { orrery } from "../../../config/command-name.ts";
import { defaultsVersions } from "../../../config/defaults.ts";
import { pathOf, type StackFiles, stackFileName } from "../../../config/index.ts";
import { defaultsOf } from "../../../model/defaults/defaults.ts";
import { sharedStack } from "../../../program/names.ts";
import { type ClusterPlan, checkCluster } from "../../../program/plan/plan.ts";

/** Warns if only the lost state had the defaults, and they matter for the cluster's add-ons. */
export function assumedDefaultsWarnings(stack: string, files: StackFiles, { facts }: ClusterPlan): string[] {
  if (facts.release.defaults) return [];
  const [first, ...others] = defaultsVersions.map((defaults) => {
    const { plan } = checkCluster(stack, files, { kept: { defaults } });
    return [plan?.addons, plan?.managed?.map(({ addons }) => addons)];
  });
  if (others.every((other) => isDeepStrictEqual(first, other))) return [];
  const setting = `${pathOf(["releases", facts.releaseName, "defaults"])} in ${stackFileName(sharedStack)}`;
  const choices = defaultsVersions.filter((each) => each !== defaultsOf(facts)).join(" or ");
  return [
    `the release sets no defaults, so the cluster gets ${defaultsOf(facts)}; if \`${orrery(`preview ${stack}`)}\` changes add-ons, set ${setting} to ${choices} before \`up\``,
  ];
}
