import { parse, stringify } from "yaml";
import { z } from "zod";
import { sha256 } from "../../../util/checksums.ts";
import { changedKeys, isUnknown, type Properties } from "../../protocol/properties.ts";
import type { ResourceType } from "../../protocol/provider.ts";
import { checkInputs, failuresOf } from "../../schema/check-inputs.ts";
import type { TalosApi } from "../api.ts";

const token = "talos:imageFactory/schematic:Schematic";

/** Schematics that the program uses. The Image Factory removes empty parts, and the lab rejects them. */
const schematicType = z.strictObject({
  overlay: z
    .strictObject({ image: z.string(), name: z.string(), options: z.record(z.string(), z.unknown()).optional() })
    .optional(),
  customization: z
    .strictObject({
      extraKernelArgs: z.array(z.string()).min(1).optional(),
      systemExtensions: z
        .strictObject({
          officialExtensions: z.array(z.string().regex(/^siderolabs\//, "an official extension")).min(1),
        })
        .optional(),
    })
    .default({}),
});

/** Registers schematics with the lab's Image Factory, which identifies them by the SHA-256 of their canonical form. */
export function schematicResource({ part, world }: TalosApi): ResourceType {
  const contentOf = ({ schematic = "" }: Properties) => parse(schematic) ?? {};
  async function register(inputs: Properties) {
    const canonical = stringify(schematicType.parse(contentOf(inputs)), { indent: 4, lineWidth: 0 });
    const id = sha256(canonical);
    if (!part.schematics[id]) {
      part.schematics[id] = canonical;
      world.record("schematic.create", id);
    }
    return { id, outputs: { schematic: inputs.schematic } };
  }
  return {
    check(news) {
      const failures = checkInputs(token, news);
      const isReadable = failures.length === 0 && !isUnknown(news.schematic);
      return { inputs: news, failures: isReadable ? failuresOf(schematicType, contentOf(news)) : failures };
    },
    diff: (_id, oldInputs, _oldOutputs, news) => ({ changed: changedKeys(oldInputs, news), replaces: [] }),
    create: register,
    read: async (id, _inputs, outputs) => ({ id, outputs }),
    update: async (_id, _oldInputs, _oldOutputs, news) => (await register(news)).outputs,
    async delete() {},
  };
}
