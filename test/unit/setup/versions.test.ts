import assert from "node:assert/strict";
import { existsSync, mkdtempDisposableSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { largestMiB } from "../../../src/config/text-file.ts";
import { oldestSdk } from "../../../src/operations/sdk-patches/supported-sdk.ts";
import { exampleFolder, pinnedPulumi, projectFolder, toolModule } from "../../../src/setup/places.js";
import { requiredVersions, sharedFileIn } from "../../../src/setup/talosctl.ts";
import { isAtLeast, versionIn, versionsIn } from "../../../src/setup/versions.ts";

describe("versions", () => {
  for (const { text, version } of [
    { text: "v3.259.0\n", version: "3.259.0" },
    { text: "go version go1.26.8 linux/amd64", version: "1.26.8" },
    { text: "Client:\n\tTag:         v1.12.0-beta.1\n\tGo version:  go1.26.8", version: "1.12.0-beta.1" },
    { text: "no version", version: undefined },
  ]) {
    it(`finds ${version} in ${JSON.stringify(text)}`, () => assert.equal(versionIn(text), version));
  }

  for (const { found, wanted, enough } of [
    { found: "3.259.0", wanted: "3.259.0", enough: true },
    { found: "3.259.1", wanted: "3.259.0", enough: true },
    { found: "3.260.0", wanted: "3.259.9", enough: true },
    { found: "4.0.0", wanted: "3.259.0", enough: true },
    { found: "3.99.0", wanted: "3.259.0", enough: false },
    { found: "2.300.0", wanted: "3.259.0", enough: false },
    { found: "3.259.0-alpha.1", wanted: "3.259.0", enough: false },
    { found: "v22.18.0", wanted: "22.18.0", enough: true },
    { found: undefined, wanted: "1.0.0", enough: false },
  ]) {
    it(`treats ${found} as ${enough ? "at least" : "older than"} ${wanted}`, () =>
      assert.equal(isAtLeast(found, wanted), enough));
  }

  it("reads the Talos versions of releases without a YAML library", () => {
    const text = `config:
  orrery:shared:
    releases:
      stable:
        talos: v1.11.5 # comment
        image: ghcr.io/siderolabs/talos:v9.9.9
      quoted: { kubernetes: 1.31.4 }
      candidate:
        talos: "v1.12.0"
      same:
        talos: v1.11.5
      # talos: v1.10.0
`;
    assert.deepEqual(versionsIn("talos", text), ["v1.11.5", "v1.12.0"]);
  });

  it("finds versions without v, and in braces", () => {
    const text = "a:\n  talos: 1.13.9\nb: { kubernetes: 1.34.1, talos: v1.12.4 } # talos: v1.11.0";
    assert.deepEqual(versionsIn("talos", text), ["v1.12.4", "v1.13.9"]);
  });
});

describe("pins", () => {
  it("has a module for the Talos version of every release", () => {
    const versions = requiredVersions([exampleFolder]);
    assert.ok(versions.length > 0);
    for (const version of versions) {
      const file = path.join(toolModule(`talosctl-${version}`), "go.mod");
      assert.ok(existsSync(file), `run: npm run pin -- talosctl ${version}`);
      assert.ok(readFileSync(file, "utf8").includes(`github.com/siderolabs/talos ${version} `), file);
    }
  });

  it("builds the CLI with the SDK's version", () => {
    const module = readFileSync(path.join(toolModule("pulumi"), "go.mod"), "utf8");
    assert.ok(module.includes(`github.com/pulumi/pulumi/pkg/v3 v${pinnedPulumi()} `));
    assert.ok(module.includes(`github.com/pulumi/pulumi/sdk/v3 v${pinnedPulumi()} `));
  });

  it("lets a site have any SDK from the oldest supported one", () => {
    const manifest = JSON.parse(readFileSync(path.join(projectFolder, "package.json"), "utf8"));
    assert.equal(manifest.devDependencies["@pulumi/pulumi"], pinnedPulumi());
    assert.equal(manifest.peerDependencies["@pulumi/pulumi"], `^${oldestSdk}`);
  });

  it("has exact versions in package.json", () => {
    const manifest = JSON.parse(readFileSync(path.join(projectFolder, "package.json"), "utf8"));
    for (const [name, version] of Object.entries({ ...manifest.dependencies, ...manifest.devDependencies })) {
      assert.match(String(version), /^((npm:[\w-]+@)?\d+\.\d+\.\d+|file:\S+)$/, name);
    }
  });

  it("reads no stack file that the program refuses for its size", () => {
    using folder = mkdtempDisposableSync(path.join(tmpdir(), "orrery-versions-"));
    const file = path.join(folder.path, "Pulumi.shared.yaml");
    writeFileSync(file, "");
    const lengths = [0, 1].map((extra) => {
      truncateSync(file, largestMiB * 2 ** 20 + extra);
      return sharedFileIn(folder.path).length;
    });
    assert.deepEqual(lengths, [largestMiB * 2 ** 20, 0]);
  });
});
