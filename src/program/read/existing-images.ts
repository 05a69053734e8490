import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { withoutDigest } from "../../../components/talos-image/image-names.ts";
import {
  extensionImages,
  recordLateDigests,
  withExistingImages,
} from "../../../components/talos-image/late-digests.ts";
import type { StackFiles } from "../../config/load.ts";
import { nameOf } from "../../model/urn.ts";
import { imagesFolder } from "../../util/checksums.ts";
import { sharedStack } from "../names.ts";
import { readStateOf } from "./read-state.ts";

/**
 * Returns the stack files with the extensions from which the existing Talos images of the stack `shared` were built.
 * For that stack, it also saves digests that were added after a build, and warns about extensions without a digest.
 */
export async function readExistingImages(stack: string, files: StackFiles, project: string): Promise<StackFiles> {
  const releases = Object.entries(files.shared.releases);
  if (releases.every(([, release]) => extensionImages(release).length === 0)) return files;
  const { urns } = await readStateOf(sharedStack);
  const folder = join(project, imagesFolder);
  const shared = withExistingImages(files.shared, folder, (name) =>
    urns.some((urn) => nameOf(urn) === `talos-${name}-build`),
  );
  if (stack !== sharedStack) return { ...files, shared };

  if (!pulumi.runtime.isDryRun()) recordLateDigests(files.shared, shared, folder);
  for (const warning of digestWarnings(files.shared)) pulumi.log.warn(warning);
  return { ...files, shared };
}

export function digestWarnings({ releases }: StackFiles["shared"]): string[] {
  return Object.entries(releases).flatMap(([name, release]) =>
    extensionImages(release)
      .filter((image) => image === withoutDigest(image))
      .map(
        (image) =>
          `release ${name}: extension ${image} has no digest, so the next image can get other content; append @ and the output of: crane digest ${image}`,
      ),
  );
}
