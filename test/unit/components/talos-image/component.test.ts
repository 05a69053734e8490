import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";
import type { TalosImageArgs } from "../../../../components/talos-image/args.ts";
import type { ImageRecords } from "../../../../components/talos-image/image-checksums.ts";
import { planImage } from "../../../../components/talos-image/image-plan.ts";
import { TalosImage } from "../../../../components/talos-image.ts";
import type { Release } from "../../../../src/config/index.ts";
import { whenSettled } from "../../../../src/operations/hooks/hooks.ts";
import { resolved, runMocked } from "../../../support/mocks.ts";
import { imagerRelease, release, sharedConfig } from "./releases.ts";

const { proxmox } = sharedConfig();
const image = "orrery:index:TalosImage";
const schematicType = "talos:imageFactory/schematic:Schematic";

function run(of: Release, more: Partial<TalosImageArgs>) {
  const args: TalosImageArgs = { releaseName: "stable", release: of, use: "publish", proxmox, ...more };
  return runMocked(() => new TalosImage("talos", args), { [schematicType]: factory });
}

function recordsWith(existing: string[]): ImageRecords {
  const records: Partial<ImageRecords> = {
    checksumOf: async () => "00ff",
    exists: (name) => existing.includes(name),
  };
  return records as ImageRecords;
}

/** Simulates the responses of an Image Factory. */
function factory({ schematic }: Record<string, unknown>) {
  return { id: createHash("sha256").update(String(schematic)).digest("hex") };
}

describe("TalosImage", () => {
  it("registers the schematic and downloads the ISO to each storage once", async () => {
    const plan = planImage(release(), proxmox);
    const { result, resources } = await run(release(), {});
    assert.deepEqual(
      resources.map(({ type, name, parent, dependsOn }) => ({ type, name, parent, dependsOn })),
      [
        { type: image, name: "talos", parent: "", dependsOn: [] },
        { type: schematicType, name: "talos-schematic", parent: "talos", dependsOn: [] },
        {
          type: "proxmoxve:download/file:File",
          name: "talos-resources",
          parent: "talos",
          dependsOn: ["talos-schematic"],
        },
        {
          type: "proxmoxve:download/file:File",
          name: "talos-local-pve03",
          parent: "talos",
          dependsOn: ["talos-schematic"],
        },
      ],
    );
    assert.deepEqual(resources[2]?.inputs, {
      nodeName: "pve01",
      datastoreId: "resources",
      contentType: "iso",
      fileName: plan.fileName,
      url: `https://factory.talos.dev/image/${plan.published.schematic}/v1.12.0/nocloud-amd64.iso`,
      uploadTimeout: 3600,
      overwrite: false,
      overwriteUnmanaged: true,
    });
    assert.deepEqual(result.image, plan.published);
    assert.deepEqual(await resolved(result.ready), plan.published);
  });

  it("verifies the file of every storage with the recorded checksum", async () => {
    const records = recordsWith([]);
    const { resources } = await run(release(), { records });
    const files = resources.filter(({ type }) => type === "proxmoxve:download/file:File");
    assert.deepEqual(
      files.map(({ inputs, ignoreChanges }) => [inputs.checksum, inputs.checksumAlgorithm, ignoreChanges]),
      Array(2).fill([
        "00ff",
        "sha256",
        ["nodeName", "url", "sourceFile", "checksum", "checksumAlgorithm", "uploadTimeout"],
      ]),
    );
  });

  it("keeps the files in former locations, because VMs have them in their drives", async () => {
    const kept = ["talos-resources-pve01", "talos-resources-pve02", "talos-local", "talos-local-pve01"];
    const records = recordsWith([...kept, "talos-local-pve09", "talos-nas"]);
    const { resources } = await run(release(), { records });
    const files = resources.filter(({ type }) => type === "proxmoxve:download/file:File");
    assert.deepEqual(
      files.map(({ name, inputs }) => `${name} in ${inputs.datastoreId}`),
      ["talos-resources", "talos-local-pve03", ...kept].map((name) => `${name} in ${name.split("-")[1]}`),
    );
  });

  it("builds the image with the imager once and uploads it to each storage", async () => {
    const plan = planImage(imagerRelease(), proxmox);
    const { resources } = await run(imagerRelease(), {});
    assert.deepEqual(
      resources.slice(1).map(({ type, name, dependsOn }) => ({ type, name, dependsOn })),
      [
        { type: "command:local:Command", name: "talos-build", dependsOn: [] },
        { type: "proxmoxve:index/fileLegacy:FileLegacy", name: "talos-resources", dependsOn: ["talos-build"] },
        { type: "proxmoxve:index/fileLegacy:FileLegacy", name: "talos-local-pve03", dependsOn: ["talos-build"] },
      ],
    );
    assert.deepEqual(Object.keys(resources[1]?.inputs ?? {}).sort(), ["addPreviousOutputInEnv", "create"]);
    assert.deepEqual(resources[3]?.inputs, {
      nodeName: "pve03",
      datastoreId: "local",
      contentType: "iso",
      sourceFile: { path: `images/${plan.fileName}` },
    });
  });

  it("fails if the factory returns another schematic ID", async () => {
    const args: TalosImageArgs = { releaseName: "stable", release: release(), use: "publish", proxmox };
    const refused = () => {
      const { ready } = new TalosImage("talos", args);
      return assert.rejects(
        whenSettled(ready),
        /the Image Factory returned the ID 0000 for the schematic instead of [0-9a-f]{64}/,
      );
    };
    // Outputs that depend on it fail as well, and nothing waits for them.
    const ignore = () => {};
    process.on("unhandledRejection", ignore);
    await runMocked(refused, { [schematicType]: () => ({ id: "0000" }) });
    await new Promise(setImmediate);
    process.off("unhandledRejection", ignore);
  });

  it("uses the published image and creates nothing", async () => {
    const plan = planImage(release(), proxmox).published;
    const published = { ...plan, installer: `${plan.installer}@sha256:${"0".repeat(64)}` };
    const { result, resources } = await run(release(), { use: "use", published });
    assert.deepEqual(
      resources.map(({ type }) => type),
      [image],
    );
    assert.deepEqual(result.image, published);
  });

  it("fails before anything is created if the image is not published", async () => {
    await assert.rejects(run(release(), { use: "use" }), {
      message: 'release "stable" has no published image; run: pulumi up -s shared',
    });
  });

  it("uses the factory's installers for bare metal", async () => {
    const { published } = planImage(release(), proxmox);
    const metal = [
      { name: "solwk31", extensions: ["siderolabs/i915"] },
      { name: "solwk32", extensions: ["siderolabs/i915"] },
    ];
    const records = {
      isOffline: () => false,
      pin: async (installer: string) => `${installer}@sha256:00ff`,
    } as Partial<ImageRecords> as ImageRecords;
    const { result, resources } = await run(release(), { use: "use", published, metal, records });
    assert.deepEqual(
      resources.map(({ type }) => type),
      [image, schematicType],
    );
    const references = result.metalInstallers;
    assert.deepEqual(Object.keys(references), ["solwk31", "solwk32"]);
    const reference = await resolved(pulumi.output(references.solwk31));
    assert.match(reference ?? "", /^factory\.talos\.dev\/metal-installer\/[0-9a-f]{64}:v1\.12\.0@sha256:00ff$/);
    await resolved(result.ready);
    assert.notEqual(reference?.includes(published.schematic), true);
  });

  it("creates an installer for VMs only if their extensions differ from the release", async () => {
    const { published } = planImage(release(), proxmox);
    const vms = [
      { name: "solcp01", extensions: ["siderolabs/crun"] },
      { name: "solgpu01", extensions: ["siderolabs/i915"] },
      { name: "solgpu02", extensions: ["siderolabs/i915"] },
    ];
    const { result, resources } = await run(release(), { use: "use", published, vms });
    assert.deepEqual(
      resources.map(({ type }) => type),
      [image, schematicType],
    );
    assert.deepEqual([Object.keys(result.vmInstallers), result.metalInstallers], [["solgpu01", "solgpu02"], {}]);
    const { id } = factory(resources[1]?.inputs ?? {});
    const reference = await resolved(pulumi.output(result.vmInstallers.solgpu01));
    assert.equal(reference, `factory.talos.dev/nocloud-installer/${id}:v1.12.0`);
  });

  it("registers all schematics with the Image Factory of the release", async () => {
    const own: Release = { ...release(), image: { source: "factory", url: "https://images.example.net:8443/" } };
    const { published } = planImage(own, proxmox);
    const metal = [{ name: "solwk31", extensions: [] }];
    for (const args of [{}, { use: "use", published, metal } as const]) {
      const [, provider, schematic] = (await run(own, args)).resources;
      assert.deepEqual(
        [provider?.type, provider?.inputs.imageFactoryUrl, schematic?.type, schematic?.provider],
        ["pulumi:providers:talos", "https://images.example.net:8443", schematicType, provider?.name],
      );
    }
  });

  it("builds installers for bare metal with the imager, without an ISO", async () => {
    const { published } = planImage(imagerRelease(), proxmox);
    const metal = [{ name: "solwk31", extensions: ["siderolabs/i915"] }];
    const { resources } = await run(imagerRelease(), { use: "use", published, metal });
    const script = String(resources[1]?.inputs.create);
    assert.match(script, /imager installer --platform metal --arch amd64 .*ghcr\.io\/siderolabs\/i915:1@sha256:e1/);
    assert.doesNotMatch(script, /imager iso/);
  });
});
