import * as pulumi from "@pulumi/pulumi";
import { cli } from "../../config/command-name.ts";
import type { SharedFacts } from "../../facts/facts.ts";

/**
 * Reads the outputs of the stack `shared` as plain values, so that names and counts are known in a preview.
 * @param whileMissing result if the stack has not been deployed
 * @throws pulumi.RunError if the stack has not been deployed
 */
export async function readShared(whileMissing?: SharedFacts): Promise<SharedFacts> {
  const name = `${pulumi.getOrganization()}/${pulumi.getProject()}/shared`;
  const reference = new pulumi.StackReference(name);
  const [releases, images, sdn] = await Promise.all(
    ["releases", "images", "sdn"].map(async (output) => (await reference.getOutputDetails(output)).value),
  );
  if (releases === undefined || images === undefined) {
    if (whileMissing) return whileMissing;
    throw new pulumi.RunError(`stack "${name}" has no outputs; deploy it first: ${cli("pulumi")} up -s shared`);
  }
  return { releases, images, sdn };
}
