import assert from "node:assert/strict";
import * as fc from "fast-check";
import { parseAllDocuments } from "yaml";
import { leavesOf } from "../../../../../../src/config/leaf-values.ts";
import { pathOf } from "../../../../../../src/config/problems.ts";
import { secretReference } from "../../../../../../src/config/secret-text.ts";
import { runsSystem, versionsIn } from "../../../../../../src/operations/observed/configured-versions.ts";
import { folded } from "../../../../../../src/talos/config/forms/fold.ts";
import { documentId } from "../../../../../../src/talos/config/patches/stack-patches.ts";
import { clusterSecrets } from "../../../../../../src/talos/config/reserved-settings.ts";
import { importForeign, sharedWith } from "../../../../../support/foreign.ts";
import { foreignClusters, forms, password } from "../../../../../support/foreign-configurations.ts";

/** `ORRERY_IMPORT_SEED=7 ORRERY_IMPORT_RUNS=100` searches further. */
const seed = Number(process.env.ORRERY_IMPORT_SEED ?? 1);
const numRuns = Number(process.env.ORRERY_IMPORT_RUNS ?? 2);

/** Returns each value of a configuration by its path. It shares no comparison with the import. */
function valuesOf(text: string, secrets = new Map<string, string>()): Map<string, unknown> {
  const documents = folded(parseAllDocuments(text).map((document) => document.toJS()));
  const leaves = documents.flatMap((document) => leavesOf(document, document.kind ? [documentId(document)] : []));
  const resolved = (leaf: unknown) =>
    typeof leaf === "string" ? leaf.replace(secretReference, (_, name) => secrets.get(name) ?? "") : leaf;
  const entries = leaves.map(({ leaf, path }) => [pathOf(path), resolved(leaf)] as const);
  return new Map(entries.filter(([path]) => !clusterSecrets.some((secret) => `${path}.`.startsWith(`${secret}.`))));
}

describe("an import of generated clusters", () => {
  for (const { talos, format } of forms)
    it(`names everything that the first up changes, and needs no reboot: Talos ${talos} in the form ${format}`, async function () {
      this.timeout(numRuns * 60_000);
      const property = fc.property(foreignClusters(format), async (spec) => {
        const { error, changes, warnings, text, secrets, nodes, planned } = await importForeign(
          spec,
          sharedWith({ talos }),
        );
        assert.equal(error?.message, undefined);
        assert.ok(![text, ...warnings].some((each) => each.includes(password)));
        assert.doesNotMatch(changes.join("\n"), /with a reboot/);
        for (const { name, configuration, schematic } of nodes) {
          const [before, after] = [valuesOf(configuration), valuesOf(planned(name), secrets)];
          const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
            (path) => before.get(path) !== after.get(path),
          );
          const listed = changes
            .filter((each) => each.includes(` ${name},`))
            .map((each) => each.match(/changes (\S+)/)?.[1]);
          assert.deepEqual(changed.sort(), listed.sort(), name);
          assert.deepEqual(
            changed.filter((path) => !/\.image$|node-cidr-mask-size|install\.disk/.test(path)),
            [],
            name,
          );
          assert.ok(
            runsSystem({ ...versionsIn(configuration), talos, schematic }, talos, versionsIn(planned(name))),
            name,
          );
        }
      });
      // Each run calls `talosctl` many times, so a failure is not shrunk.
      await fc.assert(property, { seed, numRuns, endOnFailure: true, plugins: [fc.unbiased()] });
    });
});
