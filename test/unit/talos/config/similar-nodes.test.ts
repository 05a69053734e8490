import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openContents } from "../../../../src/lab/talos/contents.ts";
import { generateSecrets } from "../../../../src/lab/talos/generate.ts";
import { generationOf } from "../../../../src/talos/config/checks/index.ts";
import { nodeConfiguration } from "../../../../src/talos/config/node-configuration.ts";
import { clusterPatches } from "../../../../src/talos/config/patches/patches.ts";
import { SimilarNodes } from "../../../../src/talos/config/similar-nodes.ts";
import { sha256 } from "../../../../src/util/checksums.ts";
import { planned } from "./planned.ts";

describe("the configurations of similar nodes", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-test-"));
  after(() => rmSync(folder, { recursive: true }));

  it("are those of talosctl, which runs once for each role of an unchanged cluster", async () => {
    const { plan } = planned({ release: "next", controlPlanes: { count: 3 }, workers: { wk: { count: 3 } } });
    assert.ok(plan);
    const secrets = await generateSecrets(openContents(folder));
    const similar = new SimilarNodes();
    const runs: string[] = [];
    for (const node of plan.facts.nodes) {
      const patches = clusterPatches({ ...plan, requirements: [] })(node, "installer:v1");
      const text = await nodeConfiguration(generationOf(plan.facts, node), secrets, patches);
      const generate = async () => {
        runs.push(node.role);
        return text;
      };
      assert.equal(
        await similar.configuration({ role: node.role, patches, appliedHash: sha256(text) }, generate),
        text,
      );
    }
    assert.deepEqual(runs, ["controlplane", "worker"]);
  }).timeout(60_000);

  // The patch and the configuration of a first node, and the patch and the applied configuration of a second one.
  const changes = {
    "another value": ["a: x", "a: x", "a: z", "a: y"],
    "a removed setting": ["a: x\nb: z", "a: x\nb: z", "a: y", "a: y\nb: z"],
    "a change in one of two equal values": ["a: x\nb: x", "a: x\nb: x", "a: z\nb: y", "a: y\nb: y"],
    "a value that Talos rewrites": ["a: 60s", "a: 1m0s", "a: 90s", "a: 1m0s"],
    "a value that is also a default": ["a: x", "a: x\nb: x", "a: y", "a: y\nb: y"],
    "another switch": ["a: true", "b: true", "a: false", "b: false"],
  };
  for (const [what, [first, configuration, second, applied]] of Object.entries(changes)) {
    it(`are generated for ${what}`, async () => {
      const similar = new SimilarNodes();
      const node = (patch: string) => ({ role: "worker", patches: [patch], appliedHash: sha256(applied) });
      await similar.configuration(node(first), async () => configuration);
      assert.equal(await similar.configuration(node(second), async () => "generated"), "generated");
    });
  }
});
