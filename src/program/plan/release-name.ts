/**
 * Checks that the release that a cluster selects is in `Pulumi.shared.yaml`, and that the stack `shared` has published
 * it.
 */
import { deployCommand } from "../../config/command-name.ts";
import { type SharedConfig, unknownName } from "../../config/index.ts";
import { type Problem, problemIf } from "../../config/problems.ts";
import { sharedStack } from "../names.ts";
import { previewHint } from "./guards/upgrades/version-changes.ts";

type Releases = SharedConfig["releases"];

/**
 * @param written releases in the file of the stack `shared`
 * @param published releases in its outputs, if the cluster is planned with those
 */
export function releaseNameProblems(path: string, name: string, written: Releases, published = written): Problem[] {
  const inFile = unknownName(path, name, "release", Object.keys(written));
  if (inFile.length > 0) return inFile;
  return problemIf(!Object.hasOwn(published, name), {
    path,
    value: name,
    message: "is not published yet",
    hint: `deploy the shared stack first: ${deployCommand(sharedStack)}${previewHint()}`,
  });
}
