import { isDeepStrictEqual } from "node:util";
import type { Release } from "../../../config/index.ts";
import type { NodePlan } from "../../../model/facts.ts";
import type { NodeImage } from "../../../model/node-image.ts";
import { addArguments } from "../../../talos/nodes/node-settings.ts";

/** Returns the kernel arguments of a node's image, if they differ from those of the release. */
export function kernelArgumentsOf(release: Release, { settings }: NodePlan): Pick<NodeImage, "kernelArguments"> {
  const inherited = settings.releaseKernelArguments === false ? [] : release.kernelArguments;
  const kernelArguments = addArguments(inherited, settings.kernelArguments ?? []);
  return isDeepStrictEqual(kernelArguments, release.kernelArguments) ? {} : { kernelArguments };
}
