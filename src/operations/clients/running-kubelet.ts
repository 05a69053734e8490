import type { Versions } from "../../model/facts.ts";
import type { NodeInfo } from "./objects.ts";

/** Returns the versions in the status of a Kubernetes node. One request lists them for all nodes. */
export function reportedVersions({ osImage = "", kubeletVersion = "" }: NodeInfo): Versions {
  return { talos: osImage.match(/\((v[^)]+)\)/)?.[1] ?? osImage, kubernetes: kubeletVersion.replace(/^v/, "") };
}
