import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { planImage } from "../../../components/talos-image/image-plan.ts";
import type { Release, SharedConfig } from "../../../src/config/index.ts";
import { settingsIn } from "../../../src/model/api-settings.ts";
import { imagesToKeep } from "../../../src/program/shared/images.ts";
import { shared } from "../../../src/program/shared.ts";
import { resolved, runMocked } from "../../support/mocks.ts";
import { imagerRelease, release, sharedConfig } from "../components/talos-image/releases.ts";

const sdn = { exitNodes: ["pve01"], primaryExitNode: "pve01", routeTargetImport: "65000:1" };

function run(config: SharedConfig, previous: Record<string, unknown> = {}, project?: Parameters<typeof shared>[2]) {
  const outputs: Parameters<typeof runMocked>[1] = {
    "talos:imageFactory/schematic:Schematic": ({ schematic }) => ({ id: sha256(String(schematic)) }),
    "pulumi:pulumi:StackReference": () => ({ state: { outputs: previous, secretOutputNames: [] } }),
  };
  const program = async () => {
    const result = await shared(config, undefined, project);
    // After the preview has ended, this output would ask the real Image Factory.
    if (project) await resolved(result.images);
    return result;
  };
  // With a project, only a preview downloads no images.
  return runMocked(program, outputs, "shared", {}, project !== undefined);
}

function sha256(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

function imageNames(config: SharedConfig): Record<string, string> {
  const names: Record<string, string> = {};
  for (const [name, one] of Object.entries(config.releases))
    names[name] = `talos-${planImage(one, config.proxmox).name}`;
  return names;
}

describe("stack shared", () => {
  it("refuses a repeated extension, except in the import of a lost state", async () => {
    const crun = { name: "siderolabs/crun" };
    const config = { ...sharedConfig(), releases: { stable: { ...release(), extensions: [crun, crun] } } };
    const isRefused = async (isImport: boolean) => {
      const project = { folder: import.meta.dirname, urns: [], builds: {}, destroying: false, usedFiles: [], isImport };
      return (await run(config, {}, project)).resources.some(({ name }) => name === "refused_shared-extensions");
    };
    assert.deepEqual([await isRefused(false), await isRefused(true)], [true, false]);
  });

  it("uses the endpoint in the stack file if the environment contains none", async () => {
    const before = process.env.PROXMOX_VE_ENDPOINT;
    const config = sharedConfig({ proxmox: { ...sharedConfig().proxmox, endpoint: "https://pve01.example.net:8006" } });
    const endpoint = async (variable: string) => {
      process.env.PROXMOX_VE_ENDPOINT = variable;
      const { resources } = await run(config);
      return resources.find(({ type }) => type === "pulumi:providers:proxmoxve")?.inputs.endpoint;
    };
    try {
      assert.equal(await endpoint(""), "https://pve01.example.net:8006");
      assert.equal(await endpoint("https://pve02.example.net:8006"), "https://pve02.example.net:8006");
    } finally {
      if (before === undefined) delete process.env.PROXMOX_VE_ENDPOINT;
      else process.env.PROXMOX_VE_ENDPOINT = before;
    }
  });

  it("registers a schematic with the factory of each release that has it, and downloads its image once", async () => {
    const mirrored = { ...release(), image: { source: "factory", url: "https://images.example.net" } };
    const { resources } = await run(sharedConfig({ releases: { stable: release(), mirrored } }));
    const ofType = (end: string) => resources.filter(({ type }) => type.endsWith(end));
    const factories = ofType(":Schematic").map(({ provider }) => provider.endsWith("images.example.net"));
    assert.deepEqual(factories.sort(), [false, true]);
    assert.equal(ofType(":File").length, 2, "one for each storage");
  });

  it("has the images of all releases, the zone between its appliers, and mappings", async () => {
    const config = sharedConfig({
      sdn,
      proxmox: {
        ...sharedConfig().proxmox,
        pciMappings: { igpu: [{ host: "pve01", id: "8086:46a6", path: "0000:00:02.0", iommuGroup: 1 }] },
      },
    });
    const { stable, candidate } = imageNames(config);
    const { resources } = await run(config);
    const tree = resources.map(({ name, parent, dependsOn }) => `${name} < ${parent} (${dependsOn.join(", ")})`);
    assert.deepEqual(
      tree.sort(),
      [
        `${candidate} <  ()`,
        `${candidate}-local-pve03 < ${candidate} (${candidate}-schematic)`,
        `${candidate}-resources < ${candidate} (${candidate}-schematic)`,
        `${candidate}-schematic < ${candidate} ()`,
        `${stable} <  ()`,
        `${stable}-build < ${stable} ()`,
        `${stable}-local-pve03 < ${stable} (${stable}-build)`,
        `${stable}-resources < ${stable} (${stable}-build)`,
        "mapping-igpu <  ()",
        "proxmox <  ()",
        "sdn-applier <  (sdn-controller, sdn-zone)",
        "sdn-controller <  (sdn-finalizer)",
        "sdn-finalizer <  ()",
        "sdn-zone <  (sdn-controller, sdn-finalizer)",
      ].sort(),
    );
    for (const resource of resources.filter(({ type }) => type.startsWith("proxmoxve:"))) {
      assert.equal(resource.provider, "proxmox", resource.name);
    }
  });

  it("configures the zone with hosts, and so that virtual IPs can move", async () => {
    const { resources } = await run(sharedConfig({ sdn }));
    const zone = resources.find(({ name }) => name === "sdn-zone");
    assert.deepEqual(settingsIn(zone?.inputs), {
      kind: "zone",
      id: "evpnz1",
      values: {
        controller: "evpnctl",
        "vrf-vxlan": "4096",
        mtu: "1450",
        nodes: "pve01,pve02,pve03",
        exitnodes: "pve01",
        "exitnodes-primary": "pve01",
        "exitnodes-local-routing": "1",
        "rt-import": "65000:1",
        "disable-arp-nd-suppression": "1",
      },
    });
    const controller = resources.find(({ name }) => name === "sdn-controller");
    assert.deepEqual(controller?.ignoreChanges, ["sdnControllerEvpnId"]);
    assert.deepEqual(controller?.inputs, {
      sdnControllerEvpnId: "evpnctl",
      asn: 4200001000,
      peers: ["fd00:255::1", "fd00:255::2", "fd00:255::3"],
    });
  });

  it("applies the SDN again only if the zone changes", async () => {
    const trigger = async (config: SharedConfig) =>
      (await run(config)).resources.find(({ name }) => name === "sdn-applier")?.replacementTrigger;
    const first = await trigger(sharedConfig({ sdn }));
    assert.equal(await trigger(sharedConfig({ sdn, ntpServers: ["ntp.example.net"] })), first);
    assert.notEqual(await trigger(sharedConfig({ sdn: { ...sdn, exitNodes: ["pve01", "pve02"] } })), first);
  });

  it("exports releases, images and the zone", async () => {
    const config = sharedConfig({ sdn });
    const { result } = await run(config);
    const images = await resolved(result.images as never);
    assert.deepEqual(images, {
      stable: planImage(imagerRelease(), config.proxmox).published,
      candidate: planImage(release(), config.proxmox).published,
    });
    assert.deepEqual(await resolved(result.sdn as never), { zone: "evpnz1", mtu: 1450 });
    assert.deepEqual(result.releases, config.releases);
    assert.deepEqual(result.retiredReleases, {});
  });

  it("creates an image once for two releases", async () => {
    const twin: Release = { ...release(), kubernetes: "1.33.2" };
    const { resources } = await run(sharedConfig({ releases: { candidate: release(), twin } }));
    assert.equal(resources.filter(({ type }) => type === "orrery:index:TalosImage").length, 1);
  });

  it("keeps the previous image of a release", async () => {
    const before = sharedConfig({ releases: { candidate: release() } });
    const after = sharedConfig({ releases: { candidate: { ...release(), talos: "v1.12.1" } } });
    const old = imageNames(before).candidate;
    const { resources, result } = await run(after, { releases: before.releases, retiredReleases: {} });
    assert.ok(resources.some(({ name }) => name === `${old}-resources`));
    assert.ok(resources.some(({ name }) => name === `${imageNames(after).candidate}-resources`));
    assert.deepEqual(Object.values(result.retiredReleases as object), [before.releases.candidate]);
    assert.deepEqual(Object.keys(await resolved(result.images as never)), ["candidate"]);
  });
});

describe("images to keep", () => {
  const config = sharedConfig({ releases: { candidate: { ...release(), talos: "v1.12.2" } } });
  const names = (set: object) => Object.keys(set).map((name) => name.split("-")[0]);

  it("are kept after several changes, with the same names", () => {
    const second = { candidate: { ...release(), talos: "v1.12.1" } };
    const once = imagesToKeep(sharedConfig({ releases: second }), {
      releases: { candidate: release() },
      retiredReleases: {},
    });
    const retiredReleases = Object.fromEntries(
      Object.values(once.retired).map((kept) => [kept.releaseName, kept.release]),
    );
    const twice = imagesToKeep(config, { releases: second, retiredReleases });
    assert.deepEqual(names(twice.current), ["v1.12.2"]);
    assert.deepEqual(names(twice.retired), ["v1.12.0", "v1.12.1"]);
    const labels = Object.values(twice.retired).map(({ releaseName }) => releaseName);
    assert.deepEqual(
      labels,
      Object.keys(twice.retired).map((name) => `candidate ${name}`),
    );
  });

  it("are used again if a release returns to them", () => {
    const back = sharedConfig({ releases: { candidate: release() } });
    const { current, retired } = imagesToKeep(back, {
      releases: config.releases,
      retiredReleases: { "candidate v1.12.0": release() },
    });
    assert.deepEqual(names(current), ["v1.12.0"]);
    assert.deepEqual(names(retired), ["v1.12.2"]);
  });

  it("are removed on request, unless a VM has them in its drive", () => {
    const removing = { ...config, retiredImages: "remove" as const };
    const previous = { releases: { candidate: release() }, retiredReleases: {} };
    assert.deepEqual(imagesToKeep(removing, previous).retired, {});
    const { fileIds } = planImage(release(), removing.proxmox).published;
    assert.deepEqual(names(imagesToKeep(removing, previous, Object.values(fileIds)).retired), ["v1.12.0"]);
  });

  it("are empty before the first change", () => {
    assert.deepEqual(imagesToKeep(config, { releases: undefined, retiredReleases: undefined }).retired, {});
  });
});
