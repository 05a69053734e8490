import assert from "node:assert/strict";
import { isoUrl } from "../../../../../components/talos-image/image-names.ts";
import { planImage } from "../../../../../components/talos-image/image-plan.ts";
import { problemLines } from "../../../../support/problem-lines.ts";
import { check, clusterWith, deploy, machine, sharedWith } from "./site.ts";

/** IDs from the tests of the Image Factory: pkg/schematic/schematic_test.go. */
const plain = "376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba";
const raspberry = "ee21ef4a5ef808a9b7484cc0dda0f25075021691c8c09a276591eedb638ea1f9";

const signed = { image: { source: "factory", secureBoot: true }, extensions: [] };
const imager = { image: { source: "imager", repository: "registry.example.net/talos" }, extensions: [] };
const overlay = { name: "rpi_generic", image: "siderolabs/sbc-raspberrypi" };
const metal = (settings: object) => ({ metal: [{ ...machine, ...settings }] });
const tpm = { machine: { diskEncryption: "tpm" } };

describe("Secure Boot", () => {
  it("of a release selects the signed ISO and installers", () => {
    const { plan, problems, installers } = check({ ...metal({}), ...tpm }, signed);
    assert.deepEqual(problems, []);
    assert.deepEqual(installers, {
      xcp01: `factory.talos.dev/nocloud-installer-secureboot/${plain}:v1.13.9`,
      box: `factory.talos.dev/metal-installer-secureboot/${plain}:v1.13.9`,
    });
    const { name, fileName } = planImage(plan.facts.release, plan.shared.proxmox);
    assert.equal(name, "v1.13.9-376567988ad3-secureboot");
    assert.equal(fileName, `talos-v1.13.9-${plain}-nocloud-amd64-secureboot.iso`);
    assert.equal(
      isoUrl("https://factory.talos.dev", plan.facts.release, plain),
      `https://factory.talos.dev/image/${plain}/v1.13.9/nocloud-amd64-secureboot.iso`,
    );
  });

  it("can differ for a bare-metal machine", () => {
    assert.match(check(metal({ secureBoot: true })).installers.box ?? "", /\/metal-installer-secureboot\//);
    assert.match(check(metal({ secureBoot: false }), signed).installers.box ?? "", /\/metal-installer\//);
  });

  it("accepts a patch with the same installer, but no other one", () => {
    const image = `factory.talos.dev/metal-installer-secureboot/${plain}:v1.13.9`;
    const settings = metal({ patches: [{ machine: { install: { image } } }] });
    const { problems, warnings } = check(settings, signed);
    const path = "metal[0].patches[0].machine.install.image";
    assert.deepEqual(problems, []);
    assert.deepEqual(warnings, [`${path} is already the installer of the release; remove it before the next upgrade`]);
    assert.match(check(settings).problems.join(), /install\.image: is the installer of the release/);
  });

  it("is required for keys in a TPM", () => {
    const needs = "keys in a TPM need an image for Secure Boot";
    assert.deepEqual(check(tpm).problems, [
      `machine.diskEncryption: ${needs}, and xcp01 would not start without one (set \`image: { source: factory, secureBoot: true }\` under \`releases.stable\` in Pulumi.shared.yaml, or encrypt with nodeID)`,
    ]);
    const encryption = { provider: "luks2", keys: [{ slot: 0, tpm: {} }] };
    for (const patch of [
      { apiVersion: "v1alpha1", kind: "VolumeConfig", name: "STATE", encryption },
      { machine: { systemDiskEncryption: { ephemeral: encryption } } },
    ]) {
      assert.deepEqual(check(metal({ patches: [patch] })).problems, [
        `metal[0].patches[0]: ${needs}, and box would not start without one (set \`secureBoot: true\` under \`metal[0]\`, or encrypt with nodeID)`,
      ]);
      assert.deepEqual(check(metal({ patches: [patch], secureBoot: true })).problems, []);
      assert.match(check({ nodes: { patches: [patch] } }, signed).problems.join(), /a TPM, which xcp01 does not have/);
    }
  });

  it("cannot change for installed nodes", () => {
    assert.deepEqual(check(metal({}), signed, deploy(metal({}), { extensions: [] }, false)).problems, [
      "Pulumi.shared.yaml: orrery:shared.releases.stable.image.secureBoot: xcp01 was installed without Secure Boot, which an upgrade cannot change (keep this cluster on a release without Secure Boot, and add another release for new clusters)",
      "metal[0].secureBoot: box was installed without Secure Boot, which an upgrade cannot change (set secureBoot: false, or remove the machine, deploy the cluster, boot the other image, then add it again)",
    ]);
    assert.match(check({}, { extensions: [] }, deploy({}, signed)).problems.join(), /xcp01 was installed with Secure/);
    assert.match(check(metal({}), {}, deploy(metal({ secureBoot: true }))).problems.join(), /box was installed with /);
    assert.deepEqual(check({}, { ...signed, talos: "v1.13.10" }, deploy({}, signed)).problems, []);
  });
});

describe("an overlay", () => {
  it("is part of the schematic of its machine, also in a release with Secure Boot", () => {
    for (const release of [{}, signed]) {
      const { problems, installers } = check(metal({ overlay }), release);
      assert.deepEqual([problems, installers.box], [[], `factory.talos.dev/metal-installer/${raspberry}:v1.13.9`]);
    }
  });

  it("is refused as an extension, with the key to use", () => {
    const extension = overlay.image;
    for (const parse of [
      () => clusterWith(metal({ extensions: [extension] })),
      () => sharedWith({ extensions: [extension] }),
    ]) {
      assert.match(problemLines(parse).join(), /this is an overlay: set metal\[\]\.overlay: \{ name: <board>, image: /);
    }
  });

  it("is refused with Secure Boot, and with the imager", () => {
    assert.deepEqual(check(metal({ overlay, secureBoot: true })).problems, [
      "metal[0].secureBoot: is not available for a board with an overlay (found true, expected false)",
    ]);
    assert.deepEqual(check(metal({ overlay }), imager).problems, [
      'metal[0].overlay: needs an Image Factory, but the imager builds the images of release "stable" (use a release with image.source factory)',
    ]);
  });

  it("of an installed machine can get other options, but cannot be removed", () => {
    const deployed = deploy(metal({ overlay }));
    const options = { configTxtAppend: "dtoverlay=disable-bt" };
    assert.deepEqual(check(metal({ overlay: { ...overlay, options } }), {}, deployed).problems, []);
    assert.match(check(metal({}), {}, deployed).problems.join(), /^metal\[0\]\.overlay: box was installed with an/);
  });
});

describe("the architecture of a release", () => {
  it("cannot change for deployed VMs", () => {
    assert.deepEqual(check({}, { architecture: "arm64" }, deploy({})).problems, [
      "Pulumi.shared.yaml: orrery:shared.releases.stable.architecture: xcp01 runs on amd64, and cannot boot an image for arm64 (use a release with architecture: amd64)",
    ]);
    const physical = { controlPlanes: { count: 0 }, ...metal({ role: "controlplane", suffix: 11 }) };
    assert.deepEqual(check(physical, { architecture: "arm64" }, deploy(physical)).problems, []);
  });
});
