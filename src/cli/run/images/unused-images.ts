import { clusterStacksIn } from "../../../config/load.ts";
import { observe } from "../../../model/observation.ts";
import { canKeepRelease } from "../../../program/shared/images.ts";
import { filesInDrivesOf } from "../../../proxmox/vms/vm-drive.ts";
import { resourcesOf } from "../../state/format.ts";
import type { StackRun } from "../stack-run.ts";

/** Reports boot images of former releases that no VM has in its drive, and that no cluster needs for new VMs. */
export async function unusedImageNotices(run: StackRun, outputs: object, prune: string): Promise<string[]> {
  const { retiredReleases = {} } = outputs as { retiredReleases?: object };
  const retired = Object.keys(retiredReleases);
  const { engine, selection } = run.context;
  // A site without hosts stores no boot images, although its state lists the former releases.
  if (retired.length === 0 || Object.keys(selection.files.shared.proxmox.hosts).length === 0) return [];
  const opened = clusterStacksIn(engine.folders.project).map((stack) => engine.open(stack));
  const read = await observe(() => Promise.all(opened));
  // A stack whose state or file cannot be read can use any image.
  if (!read.isKnown || selection.ignored.length > 0) return [];
  const stacks = read.value;
  const kept = stacks.flatMap((stack) =>
    stack && canKeepRelease(selection.withoutCluster.has(stack.name) ? undefined : selection.files.clusters[stack.name])
      ? Object.values(stack.deployed.release?.published?.fileIds ?? {})
      : [],
  );
  // A VM that is about to be deleted still has its image.
  const resources = stacks.flatMap((stack) => resourcesOf(stack?.opened ?? {}));
  // Imported on demand, because it loads the Pulumi SDK.
  const { connect } = await import("../status/json-details.ts");
  const get = await observe(() => connect(run));
  // Without Proxmox VE, any image can be in a drive.
  if (!get.isKnown) return [];
  const call = async <T>(_method: string, path: string) => (await get.value(path)) as T;
  const stored = resources.map((resource) => resource.outputs ?? {});
  const { files, isComplete } = await filesInDrivesOf(stored, { call });
  if (!isComplete) return [];
  const unused = unusedImages(retired, [...kept, ...files]);
  if (unused.length === 0) return [];
  return [`no VM uses the boot images ${unused.join(", ")}; to delete them, run ${prune}`];
}

/**
 * Returns the images that no VM has in its CD drive.
 * @param retired names such as `stable v1.11.5-a1b2c3d4e5f6`
 * @param files names in drives, such as `resources:iso/talos-v1.11.5-a1b2c3d4e5f6...-nocloud-amd64.iso`
 */
export function unusedImages(retired: string[], files: string[]): string[] {
  const images = retired.map((name) => name.split(" ").at(-1) ?? name);
  // Files have the whole ID of the schematic, then platform and architecture.
  const start = (image: string) => `talos-${image.match(/^.*?-[0-9a-f]{12}/)?.[0] ?? image}`;
  return images.filter((image) => !files.some((file) => file.includes(start(image))));
}
