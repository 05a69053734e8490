import { sha256 } from "../../util/checksums.ts";

/** A name, number or address in YAML. */
const word = /[\w.:/@+=-]+/g;

/** Matches keys, and the values that can change which other settings Talos generates. */
const structural = /:$|^(true|false|null|delete|-)$/;

interface Model {
  patches: string;
  configuration: Promise<string>;
}

/**
 * Saves the runs of `talosctl` for unchanged nodes. If the patches of two nodes only differ in words such as names and
 * addresses, their configurations differ in the same words. A configuration that is derived in this way is only used if it
 * has the hash of the node's applied one, so a node never gets a text that `talosctl` has not generated.
 *
 * An instance is for one run of one cluster. It contains secrets.
 */
export class SimilarNodes {
  private readonly models = new Map<string, Model>();

  /**
   * @param node has the hash of the configuration in the state, unless it is new
   * @param generate runs `talosctl`
   */
  async configuration(
    node: { role: string; patches: readonly string[]; appliedHash?: string },
    generate: () => Promise<string>,
  ): Promise<string> {
    if (node.appliedHash === undefined) return generate();
    const patches = node.patches.join("\0");
    const shape = `${node.role}\n${patches.replace(word, (each) => (structural.test(each) ? each : "_"))}`;
    const model = this.models.get(shape);
    if (!model) {
      const configuration = generate();
      this.models.set(shape, { patches, configuration });
      return configuration;
    }
    const text = derived(await model.configuration, model.patches, patches);
    return text !== undefined && sha256(text) === node.appliedHash ? text : generate();
  }
}

/**
 * Returns the configuration for other patches of the same shape. It is undefined unless each different word is always replaced
 * in the same way, and is as frequent in the configuration as in its patches. Otherwise, a change could stay unnoticed.
 */
function derived(configuration: string, ownPatches: string, otherPatches: string): string | undefined {
  const [own, other, generated] = [wordsIn(ownPatches), wordsIn(otherPatches), wordsIn(configuration)];
  const replacements = new Map(own.map((each, index) => [each, other[index]]));
  if (own.some((each, index) => replacements.get(each) !== other[index])) return undefined;
  for (const [from, to] of replacements) {
    const count = (words: string[]) => words.filter((each) => each === from).length;
    if (from !== to && count(own) !== count(generated)) return undefined;
  }
  return configuration.replace(word, (each) => replacements.get(each) ?? each);
}

function wordsIn(text: string): string[] {
  return text.match(word) ?? [];
}
