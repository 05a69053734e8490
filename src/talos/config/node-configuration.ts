/** Generates the configuration that a node gets, with the `talosctl` of its release and the cluster's secrets. */

import { orrery } from "../../config/command-name.ts";
import { talosYaml } from "../../config/go-yaml.ts";
import { isObject } from "../../config/is-object.ts";
import { parseYaml } from "../../config/yaml-errors.ts";
import { withPrivateFolder } from "../../util/private-folder.ts";
import { talosctlPath } from "../../util/required-tools.ts";
import { run, ToolError } from "../../util/run-tool.ts";
import { patchTexts } from "./patches/patches.ts";
import { type Generation, generationArguments, inForm } from "./talosctl-generate.ts";

/**
 * @param secrets `machineSecrets` of Pulumi's Talos provider
 * @param patches texts in which the references to secret keys are replaced
 * @throws ToolError without any secret
 */
export function nodeConfiguration(
  generation: Generation,
  secrets: object,
  patches: readonly string[],
): Promise<string> {
  const { talos } = generation;
  const program = talosctlPath(talos);
  const contents = patches.map((text) => parseYaml(text));
  return withPrivateFolder(async ({ write }) => {
    const texts = patchTexts([...inForm(generation, contents)]);
    const files = await Promise.all(texts.map((text, index) => write(`patch-${index}.yaml`, text)));
    const args = generationArguments(generation, await write("secrets.yaml", secretsBundle(secrets)), files);
    const result = await run(program, args).catch((error: unknown) => {
      if (program === "talosctl") return undefined;
      throw error;
    });
    if (result?.code === 0) return result.stdout;
    const fail = (reason: string) =>
      new ToolError(`cannot generate the machine configurations of ${generation.cluster}: ${reason}`);
    // A `talosctl` from the PATH can have any version, so its failure is reported as a missing installation.
    if (!result || program === "talosctl") throw fail(`talosctl ${talos} is not installed; run \`${orrery("setup")}\``);
    // The error of `talosctl` is not shown, because it can quote secrets. The plan has already validated the same
    // patches with placeholders for the secrets.
    throw fail("talosctl rejects them; check the values of the secret keys that the patches refer to");
  });
}

/** Returns the provider's secrets in the format of `talosctl gen secrets`. */
export function secretsBundle(secrets: object): string {
  const renamed = (value: unknown): unknown => {
    if (!isObject(value)) return value;
    const entries = Object.entries(value).map(([key, inner]) => [key === "cert" ? "crt" : key.toLowerCase(), inner]);
    return Object.fromEntries(entries.map(([key, inner]) => [key, renamed(inner)]));
  };
  return talosYaml(renamed(secrets));
}
