import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { planImage } from "../../../../components/talos-image/image-plan.ts";
import { recordLateDigests, withExistingImages } from "../../../../components/talos-image/late-digests.ts";
import { type Release, type SharedConfig, sharedSchema } from "../../../../src/config/index.ts";
import { renderStack } from "../../../../src/features/gitops/cli/render/render-stack.ts";
import { exampleFolder } from "../../../../src/setup/places.js";
import { forUpgrades } from "../../../support/fleet.ts";

const digest = (letter: string) => `@sha256:${letter.repeat(64)}`;
const example = (stack: string) =>
  parse(forUpgrades(readFileSync(join(exampleFolder, `Pulumi.${stack}.yaml`), "utf8")));

/** The example's file with a release from the imager. Its first extension always has a digest. */
function sharedFile(ofFrr = "", ofOwn = "", changes = {}) {
  const file = example("shared");
  Object.assign(file.config["orrery:shared"].releases.stable, {
    image: { source: "imager", repository: "registry.example.net/talos" },
    extensions: [{ name: "siderolabs/qemu-guest-agent", image: `ghcr.io/siderolabs/qemu-guest-agent:1${digest("0")}` }],
    customExtensions: [
      { name: "frr", image: `example.net/frr:1${ofFrr}` },
      { name: "own", image: `example.net/own:1${ofOwn}` },
    ],
    ...changes,
  });
  return file;
}
const config = (...args: Parameters<typeof sharedFile>) =>
  sharedSchema.parse(sharedFile(...args).config["orrery:shared"]);
const imageOf = ({ releases, proxmox }: SharedConfig) => planImage(releases.stable as Release, proxmox).name;

describe("digests that are added to the extensions of an existing image", () => {
  let folder = "";
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-digests-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));
  const given = (written: SharedConfig, ...published: SharedConfig[]) =>
    withExistingImages(written, folder, (name) => published.map(imageOf).includes(name));

  it("keep the image, whether some or all extensions get one", () => {
    assert.deepEqual(given(config(digest("a")), config()), config());
    assert.deepEqual(given(config(digest("a"), digest("b")), config()), config());
    assert.deepEqual(given(config(digest("a"), digest("b")), config(digest("a"))), config(digest("a")));
  });

  it("do not affect a new image, or one that was built with them", () => {
    const pinned = config(digest("a"));
    assert.deepEqual(given(pinned), pinned);
    assert.deepEqual(given(pinned, config(), pinned), pinned);
  });

  it("apply to the next image of the release", () => {
    recordLateDigests(config(digest("a")), config(), folder);
    for (const change of [{ talos: "v1.13.10" }, { kernelArguments: ["quiet"] }]) {
      assert.deepEqual(given(config(digest("a"), "", change), config()), config(digest("a"), "", change));
    }
  });

  it("are recorded, so that they are known without the state, and another digest gives another image", () => {
    recordLateDigests(config(digest("a")), config(), folder);
    assert.deepEqual(given(config(digest("a"))), config());
    assert.deepEqual(given(config(digest("b")), config()), config(digest("b")));
  });

  it("change no file of downstream clusters in a Git repository", () => {
    const sol = example("sol");
    sol.config["orrery:cluster"].downstream.delivery = "git";
    // `render` refuses to replace an only control plane.
    for (const cluster of Object.values(sol.config["orrery:cluster"].downstream.clusters)) cluster.controlPlanes = 3;
    writeFileSync(join(folder, "Pulumi.sol.yaml"), stringify(sol));
    const changedBy = (shared: unknown) => {
      writeFileSync(join(folder, "Pulumi.shared.yaml"), stringify(shared));
      return renderStack({ verb: "render", stack: "sol", to: join(folder, "git"), json: false }, folder).changed;
    };
    changedBy(sharedFile());
    assert.deepEqual(changedBy(sharedFile(digest("a"))), []);
    assert.notDeepEqual(changedBy(sharedFile(digest("a"), "", { kernelArguments: ["quiet"] })), []);
  });
});
