import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { dirname, join } from "node:path";
import { parse } from "yaml";
import { completeAnswers } from "../../../src/cli/init/answers.ts";
import { stackFilesFor } from "../../../src/cli/init/new-site.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { projectFolder } from "../../../src/setup/places.js";

/** Keys in which sites differ. Every other key that `init` writes is a default, which the examples must have too. */
const ownKeys = {
  shared: ["siteId", "proxmox", "releases"],
  release: ["talos", "kubernetes", "cilium", "gatewayApi", "image", "extensions"],
  cluster: ["id", "release", "network", "controlPlanes", "workers", "addons"],
};

function assertHasDefaults(actual: object, written: object, own: string[]): void {
  for (const [key, value] of Object.entries(written)) {
    if (!own.includes(key)) assert.deepEqual({ [key]: Reflect.get(actual, key) }, { [key]: value });
  }
}

describe("the defaults that init writes", () => {
  const examples = globSync("examples/*/Pulumi.shared.yaml", { cwd: projectFolder }).map(dirname);

  // examples/fleet is a copy of the stack files at the top level, which forks deploy.
  for (const example of examples.filter((folder) => folder !== "examples/fleet")) {
    it(`are in ${example}`, async () => {
      const files = stackFilesFor(await completeAnswers({}));
      const written = Object.assign({}, ...Object.values(files).map((text) => parse(text).config));
      const { shared, clusters } = readStackFiles(join(projectFolder, example));
      assertHasDefaults(shared, written["orrery:shared"], ownKeys.shared);
      for (const release of Object.values(shared.releases)) {
        assertHasDefaults(release, written["orrery:shared"].releases.stable, ownKeys.release);
      }
      for (const cluster of Object.values(clusters)) {
        assertHasDefaults(cluster, written["orrery:cluster"], ownKeys.cluster);
      }
    });
  }
});
