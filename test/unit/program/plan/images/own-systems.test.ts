import assert from "node:assert/strict";
import { installedMachine, planInstallers } from "../../../../../components/talos-image/image-plan.ts";
import { withRevertedImages } from "../../../../../src/program/plan/images/reverted.ts";
import { problemLines } from "../../../../support/problem-lines.ts";
import { planCase } from "../cases.ts";
import { agent, check, clusterWith, deploy, machine } from "./site.ts";

const metal = (settings: object) => ({ metal: [{ ...machine, ...settings }] });
const image = "registry.example.net:5000/board/installer";
const digest = `@sha256:${"a".repeat(64)}`;

describe("kernel arguments of nodes", () => {
  const release = { kernelArguments: ["console=ttyS0"] };
  const argumentsOf = (changes: Record<string, unknown>) =>
    check(changes, release).plan.facts.nodes.map(({ image }) => image?.kernelArguments);

  it("are in the schematic of only their node", () => {
    const { release, nodes } = planCase("kernel-arguments-per-node").facts;
    const machines = nodes.map((node) => installedMachine(release, node));
    assert.deepEqual(
      planInstallers(release, machines, []).map(({ machines, schematic }) => [
        machines,
        schematic.extraKernelArguments,
      ]),
      [
        [["n1", "n2", "n3"], []],
        [["gpu"], ["pci=realloc", "nvidia-drm.modeset=1"]],
      ],
    );
  });

  it("add up in order, each once, unless a node leaves out those of the release", () => {
    const nodes = { kernelArguments: ["b=1", "console=ttyS0"] };
    assert.deepEqual(argumentsOf({ nodes, ...metal({ kernelArguments: ["a", "b=1"] }) }), [
      ["console=ttyS0", "b=1"],
      ["console=ttyS0", "b=1", "a"],
    ]);
    assert.deepEqual(argumentsOf(metal({ releaseKernelArguments: false })), [undefined, []]);
  });

  it("keep the installer of a VM if they move to the release", () => {
    const own = check({ nodes: release }).installers.xcp01;
    assert.notEqual(own, check({}).installers.xcp01);
    assert.equal(check({}, release).installers.xcp01, own);
  });

  it("cannot rename a configured link of a running node", () => {
    const renaming = { kernelArguments: ["net.ifnames=0"] };
    const named = { interface: "enp1s0" };
    assert.deepEqual(check(metal({ ...named, ...renaming }), {}, deploy(metal(named))).problems, [
      "metal[0].kernelArguments: would rename the network interfaces of box, which would lose its connection (restore net.ifnames; to change it anyway, remove the node, deploy the cluster, then add it again)",
    ]);
    assert.deepEqual(check(metal(renaming), {}, deploy(metal({}))).problems, []);
  });

  it("return to the previous ones after a failed change", () => {
    const failed = deploy({ nodes: { kernelArguments: ["quiet"] } });
    assert.equal(withRevertedImages(failed, check({}).plan.facts).upgradingTo?.talos, "v1.13.9");
  });
});

describe("an own installer", () => {
  it("follows the release without a tag, and is not registered with the factory", () => {
    const changes = { nodes: { installer: image }, ...metal({ installer: false }) };
    const { installers, problems, plan } = check(changes);
    assert.deepEqual(problems, []);
    assert.deepEqual(installers, { xcp01: `${image}:v1.13.9`, box: check(metal({})).installers.box });
    assert.equal(check(changes, { talos: "v1.13.10" }).installers.xcp01, `${image}:v1.13.10`);
    const { release, nodes } = plan.facts;
    const vms = nodes.filter(({ vm }) => vm).map((node) => installedMachine(release, node));
    assert.deepEqual(planInstallers(release, vms, vms), []);
  });

  it("keeps a reference that has the Talos version of the release", () => {
    for (const installer of [`${image}:v1.13.9-r2${digest}`, `${image}:6.1.2-1.13.9`]) {
      assert.deepEqual(check(metal({ installer })).problems, []);
      assert.equal(check(metal({ installer })).installers.box, installer);
    }
    const { problems, installers } = check(metal({ installer: { image: image + digest, talos: "v1.13.9" } }));
    assert.deepEqual([problems, installers.box], [[], image + digest]);
  });

  it("is refused with another or an unknown Talos version", () => {
    const problems = (installer: unknown) => check(metal({ installer })).problems.join("\n");
    assert.match(
      problems(`${image}:v1.13.90`),
      /^metal\[0\]\.installer: installs Talos v1\.13\.90, but release "stable" has v1\.13\.9/,
    );
    assert.match(problems(`${image}:latest`), /does not name its Talos version.*talos: v1\.13\.9 }/);
    assert.match(problems(image + digest), /does not name its Talos version/);
    assert.match(
      problems({ image: `${image}:r2`, talos: "v1.13.8" }),
      /^metal\[0\]\.installer\.talos: is another Talos/,
    );
    assert.match(
      problemLines(() => clusterWith(metal({ installer: `https://${image}` }))).join(),
      /an image without scheme/,
    );
  });

  it("gets no kernel arguments and no overlay", () => {
    const overlay = { name: "rpi_generic", image: "siderolabs/sbc-raspberrypi" };
    const text =
      "cannot be added to the image in metal[0].installer (build the installer with it, and remove this key)";
    assert.deepEqual(check(metal({ installer: image, kernelArguments: ["quiet"], overlay })).problems, [
      `metal[0].kernelArguments: ${text}`,
      `metal[0].overlay: ${text}`,
    ]);
  });

  it("only has the extensions that are listed with it", () => {
    const nodes = { extensions: ["siderolabs/crun"] };
    const { extensions, warnings } = check({ nodes, controlPlanes: { count: 1, installer: image } });
    assert.deepEqual(extensions, { xcp01: [] });
    assert.deepEqual(warnings, ["nodes.extensions has no effect on xcp01, because of a custom installer"]);
    assert.deepEqual(check({ nodes: { installer: image, extensions: [agent] } }).extensions, { xcp01: [agent] });
  });
});
