import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { runCommand } from "../support/command-line.ts";
import { TestSite } from "../support/site.ts";

interface World {
  counters: Record<string, number>;
  records: { kind: string; subject: string }[];
  parts: { proxmox: { files: Record<string, unknown> }; registries: Record<string, string> };
}

interface State {
  checkpoint: {
    latest: {
      resources: {
        type: string;
        inputs?: Record<string, unknown>;
        outputs?: Record<string, unknown> & {
          images?: Record<string, { installer: string; downstreamInstaller?: string }>;
        };
      }[];
    };
  };
}

describe("boot images in the lab", () => {
  let site: TestSite;

  before(() => {
    site = new TestSite(["shared"], "frr");
    site.addCandidate();
  });
  after(() => site.remove());

  const world = () => JSON.parse(site.read(".orrery/lab/world.json")) as World;
  /** Returns the Talos versions of the files on the storages, sorted. */
  const versions = () =>
    Object.keys(world().parts.proxmox.files)
      .map((id) => /^resources:iso\/talos-(v[\d.]+)-[0-9a-f]{64}-nocloud-amd64\.iso$/.exec(id)?.[1] ?? id)
      .sort();
  const setCandidate = (talos: string) =>
    site.edit("shared", (shared) => {
      (shared.releases as { candidate: { talos: string } }).candidate.talos = talos;
    });
  const changed = async (line = "up shared") => (await site.succeed(line)).shared?.result;

  it("are downloaded or built once for a storage that all hosts share", async () => {
    await site.succeed("up shared");
    assert.deepEqual(versions(), ["v1.11.5", "v1.12.0"]);
    const { counters, records, parts } = world();
    assert.equal(counters["proxmoxve.create:proxmoxve:download/file:File"], 1);
    assert.equal(counters["proxmoxve.create:proxmoxve:index/fileLegacy:FileLegacy"], 1);
    assert.deepEqual(
      records.filter(({ kind }) => kind === "imager.built").map(({ subject }) => subject),
      ["iso v1.11.5 nocloud", "installer v1.11.5 nocloud"],
    );
    const [[reference, digest] = ["", ""]] = Object.entries(parts.registries);
    assert.match(reference, /^registry\.example\.net\/talos\/installer:v1\.11\.5-[0-9a-f]{12}$/);
    const [stack] = readState().checkpoint.latest.resources;
    assert.equal(stack?.outputs?.images?.stable?.installer, `${reference}@${digest}`);
  });

  it("are published with a warning about clusters that name another release", async () => {
    const file = join(site.folder, "Pulumi.luna.yaml");
    writeFileSync(file, "config: { orrery:cluster: { id: 102, release: steady } }\n");
    const { stacks } = await runCommand(site, 0, "preview", "shared");
    rmSync(file);
    const [warning = ""] = stacks[0].warnings;
    assert.match(
      warning,
      /^clusters do not match Pulumi\.shared\.yaml.*\n +Pulumi\.luna\.yaml: orrery:cluster\.release: release does not exist/,
    );
  });

  it("are additional files if a release changes to another Talos version", async () => {
    setCandidate("v1.12.1");
    await site.succeed("up shared");
    assert.deepEqual(versions(), ["v1.11.5", "v1.12.0", "v1.12.1"]);
    assert.equal(await changed(), "unchanged");
    assert.deepEqual(versions(), ["v1.11.5", "v1.12.0", "v1.12.1"]);
  });

  it("are not downloaded again if a release returns to an image that still exists", async () => {
    setCandidate("v1.12.0");
    await site.succeed("up shared");
    assert.deepEqual(versions(), ["v1.11.5", "v1.12.0", "v1.12.1"]);
    assert.equal(world().counters["proxmoxve.create:proxmoxve:download/file:File"], 2);
  });

  it("are not uploaded again after a refresh on another machine, which does not have the built file", async () => {
    rmSync(join(site.folder, ".orrery/lab/images"), { recursive: true });
    await site.refresh("shared");
    assert.equal(await changed(), "unchanged");
  });

  it("are neither deleted nor downloaded again if another host is now the first one of a shared storage", async () => {
    site.edit("shared", (shared) => {
      const { hosts } = shared.proxmox as { hosts: Record<string, unknown> };
      hosts.pve00 = { addresses: ["10.255.0.10"] };
    });
    const { shared } = await site.succeed("up shared");
    assert.deepEqual(
      shared?.changes.filter(({ urn }) => /:File(Legacy)?::/.test(urn)),
      [],
    );
  });

  it("are deleted if no release uses them and the stack file requests it", async () => {
    site.edit("shared", (shared) => {
      shared.retiredImages = "remove";
    });
    await site.succeed("up shared");
    assert.deepEqual(versions(), ["v1.11.5", "v1.12.0"]);
    assert.equal(world().records.filter(({ kind }) => kind === "imager.built").length, 2);
  });

  it("are deleted with the stack", async () => {
    await site.succeed("destroy shared --yes");
    assert.deepEqual(versions(), []);
  });

  const records = ".orrery/lab/work/vendor/images";
  const stateFile = ".orrery/lab/state/.pulumi/stacks/orrery/shared.json";
  const readState = () => JSON.parse(site.read(stateFile)) as State;

  it("are rejected if their content differs from the first download", async () => {
    const checksums = site.read(`${records}/SHA256SUMS`);
    const write = (text: string) => writeFileSync(join(site.folder, records, "SHA256SUMS"), text);
    write(checksums.replaceAll(/^.{64}(?= {2}talos-v1\.12\.0)/gm, "0".repeat(64)));
    const failure = (await site.run("up shared")).stacks[0]?.failure;
    assert.match(
      failure?.causes[0]?.message ?? "",
      /failed to complete with exit code: checksum mismatch: got '[0-9a-f]{64}' != expect '0{64}'$/,
    );
    assert.match(
      failure?.next ?? "",
      /^find out why the content of the boot image has changed \(docs\/troubleshooting/,
    );
    assert.ok(!versions().includes("v1.12.0"));
    write(checksums);
    await site.succeed("up shared");
    assert.deepEqual(versions(), ["v1.11.5", "v1.12.0"]);
    assert.equal(site.read(`${records}/SHA256SUMS`), checksums);
  });

  it("are unchanged in a stack that was deployed without checksums, and do not need the Image Factory", async () => {
    const state = readState();
    let removed = 0;
    for (const { type, inputs = {}, outputs = {} } of state.checkpoint.latest.resources) {
      if (type === "proxmoxve:download/file:File") {
        for (const values of [inputs, outputs]) {
          for (const key of ["checksum", "checksumAlgorithm"]) {
            removed += Number(key in values);
            delete values[key];
          }
        }
      }
      for (const image of Object.values((type === "pulumi:pulumi:Stack" && outputs.images) || {})) {
        const installer = image.installer.replace(/@sha256:.*/, "");
        removed += Number(installer !== image.installer);
        image.installer = installer;
        delete image.downstreamInstaller;
      }
    }
    assert.equal(removed, 6);
    writeFileSync(join(site.folder, stateFile), JSON.stringify(state));
    const checksums = site.read(`${records}/SHA256SUMS`);
    const faults: FaultRule[] = [{ provider: "images", kind: "error" }];
    for (const recorded of [true, false]) {
      if (!recorded) rmSync(join(site.folder, records), { recursive: true });
      const [shared] = (await site.run(recorded ? "preview shared" : "up shared", undefined, { faults })).stacks;
      assert.deepEqual([shared?.result, shared?.changes, shared?.failure], ["unchanged", [], undefined]);
    }
    const [stack] = readState().checkpoint.latest.resources;
    assert.equal(stack?.outputs?.images?.candidate?.downstreamInstaller, undefined);
    assert.match(checksums, /^[0-9a-f]{64} {2}docker:\/\/ghcr\.io\/siderolabs\/imager:v1\.11\.5$/m);
    assert.match(
      checksums,
      /^[0-9a-f]{64} {2}docker:\/\/factory\.talos\.dev\/nocloud-installer\/[0-9a-f]{64}:v1\.12\.0$/m,
    );
  });
});
