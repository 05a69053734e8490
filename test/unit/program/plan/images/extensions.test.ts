import assert from "node:assert/strict";
import { nodeRecords } from "../../../../../components/talos-cluster/node-records.ts";
import { downstreamImageWarnings } from "../../../../../src/program/plan/images/node-images.ts";
import { withRevertedImages } from "../../../../../src/program/plan/images/reverted.ts";
import { agent, check, deploy, machine, nvidia } from "./site.ts";

const loop = "Talos would wait for it and reboot every 70 minutes";
const tailscale = "siderolabs/tailscale";
const service = (name: string) => ({
  apiVersion: "v1alpha1",
  kind: "ExtensionServiceConfig",
  name,
  environment: ["A=b"],
});
const modules = (name: string) => ({ machine: { kernel: { modules: [{ name }] } } });
const pool = (settings: object) => ({ workers: { gpu: { count: 1, firstSuffix: 31, ...settings } } });
const gpu = { overrides: { xgpu01: { gpu: { mapping: "rtx" } } } };
const plugin = { addons: { "nvidia-device-plugin": true } };

describe("extensions of nodes", () => {
  for (const [place, settings, release] of [
    ["the release", { ...pool({}), ...gpu }, { extensions: [agent, ...nvidia] }],
    ["all nodes", { ...pool({}), ...gpu, nodes: { extensions: nvidia } }, {}],
    ["a pool", { ...pool({ extensions: nvidia }), ...gpu }, {}],
    ["a pool with a PCI device", pool({ extensions: nvidia, pciDevices: ["rtx"] }), {}],
    ["one node", { ...pool({}), overrides: { xgpu01: { gpu: { mapping: "rtx" }, extensions: nvidia } } }, {}],
  ] as const) {
    it(`for NVIDIA, set for ${place}, are only on the node with the GPU`, () => {
      const { problems, warnings, extensions, installers } = check({ ...settings, ...plugin }, release);
      assert.deepEqual([problems, warnings], [[], []]);
      assert.deepEqual(extensions, { xcp01: [agent], xgpu01: [...nvidia, agent] });
      // The ID of the factory's own example with the guest agent.
      const id = "ce4c980550dd2ab1b17bbf2b08801c7eb59418eafe8f279833297925d67c7515";
      assert.equal(installers.xcp01, `factory.talos.dev/nocloud-installer/${id}:v1.13.9`);
      assert.notEqual(installers.xgpu01, installers.xcp01);
    });
  }

  it("leave out guest agents on bare metal, and those of other hypervisors on VMs", () => {
    const release = { extensions: [agent, "siderolabs/vmtoolsd-guest-agent", "siderolabs/crun"] };
    const { problems, warnings, extensions } = check({ metal: [machine] }, release);
    assert.deepEqual([problems, warnings], [[], []]);
    assert.deepEqual(extensions, { xcp01: ["siderolabs/crun", agent], box: ["siderolabs/crun"] });
  });

  it("keep a guest agent that a bare-metal machine names itself, with a warning", () => {
    const { warnings, extensions } = check({ metal: [{ ...machine, extensions: [agent] }] });
    assert.deepEqual(extensions.box, [agent]);
    assert.deepEqual(warnings, [
      `the extension ${agent} needs a VM of QEMU; remove it from box if that is a physical machine, which would reboot every 70 minutes`,
    ]);
  });

  it("of the release are only on nodes that configure them, with one warning for the others", () => {
    const settings = { workers: { wk: { count: 2 } }, controlPlanes: { count: 1, patches: [service("tailscale")] } };
    const { warnings, extensions } = check(settings, { extensions: [tailscale] });
    assert.deepEqual(extensions, { xcp01: [tailscale], xwk01: [], xwk02: [] });
    assert.deepEqual(warnings, [
      `the extension ${tailscale} is not installed on xwk01, xwk02, because it needs a configuration; add a patch with kind: ExtensionServiceConfig and name: tailscale, or add it to \`excludedExtensions\``,
    ]);
  });

  it("refuse multipath-tools without its file from Talos 1.14 on, instead of removing it in the upgrade", () => {
    const extensions = ["siderolabs/multipath-tools"];
    const newer = { extensions, talos: "v1.14.1" };
    assert.deepEqual(check({}, { extensions }).extensions, { xcp01: extensions });
    assert.deepEqual(check({}, newer).problems, [
      `release: needs the file /etc/multipath.conf, which xcp01 does not have: ${loop} (found "siderolabs/multipath-tools"; add a patch with kind: EtcFileConfig and name: multipath.conf, or add the extension to \`excludedExtensions\`)`,
    ]);
    const file = { apiVersion: "v1alpha1", kind: "EtcFileConfig", name: "multipath.conf", contents: "defaults {}" };
    assert.deepEqual(check({ machine: { patches: [file] } }, newer).extensions, { xcp01: extensions });
  });

  it("contain the BGP speaker only in networks with BGP", () => {
    const release = { extensions: ["siderolabs/bird2"], bgpSpeaker: "bird" };
    const external = check({}, release);
    assert.deepEqual([external.extensions.xcp01, external.warnings], [[], []]);
    const network = { mode: "sdn" };
    assert.deepEqual(check({ network }, release).extensions.xcp01, ["siderolabs/bird2"]);
    assert.deepEqual(check({ network, nodes: { releaseExtensions: false } }, release).warnings, [
      "the network uses BGP, but no routes are announced for xcp01 without the extension siderolabs/bird2",
    ]);
  });

  it("add up, and the most specific setting decides", () => {
    const [crun, iscsi] = ["siderolabs/crun", "siderolabs/iscsi-tools"];
    const { problems, extensions } = check({
      nodes: { extensions: [crun] },
      workers: { wk: { count: 2, extensions: [iscsi], excludedExtensions: [crun, agent] } },
      overrides: { xwk02: { extensions: [crun] } },
    });
    assert.deepEqual(problems, []);
    assert.deepEqual(extensions, { xcp01: [crun, agent], xwk01: [iscsi], xwk02: [crun, iscsi] });
  });

  it("of bare-metal machines contain NVIDIA's of the release if the machine loads the driver", () => {
    const metal = [machine, { ...machine, name: "ml", suffix: 52, patches: [modules("nvidia")] }];
    assert.deepEqual(check({ metal }, { extensions: nvidia }).extensions, { xcp01: [], box: [], ml: nvidia });
  });

  for (const [what, settings, problem] of [
    [
      "a GPU of another vendor",
      pool({ extensions: [nvidia[1]], pciDevices: ["igpu"] }),
      `workers.gpu.extensions[0]: needs an NVIDIA GPU, which xgpu01 does not have: ${loop} (found "${nvidia[1]}"; pass one through with gpu or pciDevices)`,
    ],
    [
      "a kernel module that nothing loads",
      pool({ extensions: ["siderolabs/zfs"] }),
      `workers.gpu.extensions[0]: needs the kernel module zfs, which xgpu01 does not have: ${loop} (found "siderolabs/zfs"; add the patch { machine: { kernel: { modules: [{ name: zfs }] } } })`,
    ],
    [
      "the configuration of another service",
      { metal: [{ ...machine, extensions: ["siderolabs/nut-client"], patches: [service("nut")] }] },
      `metal[0].extensions[0]: needs a configuration, which box does not have: ${loop} (found "siderolabs/nut-client"; add a patch with kind: ExtensionServiceConfig and name: nut-client)`,
    ],
    [
      "another hypervisor",
      { overrides: { xcp01: { extensions: ["siderolabs/xen-guest-agent"] } } },
      `overrides.xcp01.extensions[0]: needs a VM of Xen, which xcp01 is not: ${loop} (found "siderolabs/xen-guest-agent"; remove the extension)`,
    ],
    [
      "a mistyped exclusion",
      { nodes: { excludedExtensions: ["siderolabs/qemu-guest-agnet"] } },
      `nodes.excludedExtensions[0]: is not an extension of the release or of a node (found "siderolabs/qemu-guest-agnet"; did you mean "${agent}"?)`,
    ],
  ] as const) {
    it(`are refused with ${what}`, () => assert.deepEqual(check(settings).problems, [problem]));
  }

  it("are accepted with their kernel module and configuration", () => {
    const settings = { extensions: [tailscale, "siderolabs/zfs"], patches: [modules("zfs"), service("tailscale")] };
    const { problems, extensions } = check(pool(settings));
    assert.deepEqual([problems, extensions.xgpu01], [[], [agent, tailscale, "siderolabs/zfs"]]);
  });

  it("of downstream clusters cause a warning if they cannot start", () => {
    const { release } = check({}, { extensions: [agent, ...nvidia] }).plan.facts;
    assert.deepEqual(downstreamImageWarnings("media", release), [
      `cluster media: the extension ${nvidia[1]} of its release cannot start on its machines, which then reboot every 70 minutes; use a release without it`,
    ]);
  });
});

describe("extensions of deployed nodes", () => {
  const settings = { metal: [machine] };
  const earlier = deploy(settings, {}, false);

  it("stay on a node that an earlier version has installed, in every later run", () => {
    const first = check(settings, {}, earlier);
    assert.deepEqual(first.extensions.box, [agent]);
    assert.deepEqual(first.warnings, [
      `the extension ${agent} needs a VM of QEMU, and can make box reboot every 70 minutes; the next upgrade removes it there; to remove it now, add it to \`excludedExtensions\``,
    ]);
    const records = nodeRecords(first.plan.facts, earlier);
    const nodes = new Map([...earlier.nodes].map(([name, node]) => [name, { ...node, ...records[name] }]));
    assert.deepEqual(check(settings, {}, { ...earlier, nodes }).installers, first.installers);
  });

  it("are removed from such a node by an upgrade or an exclusion, and new nodes do not get them", () => {
    assert.deepEqual(check(settings, { talos: "v1.13.10" }, earlier).extensions.box, []);
    assert.deepEqual(check({ metal: [{ ...machine, excludedExtensions: [agent] }] }, {}, earlier).extensions.box, []);
    const metal = [machine, { ...machine, name: "next", suffix: 52 }];
    assert.deepEqual(check({ metal }, {}, earlier).extensions.next, []);
  });

  it("are removed together with their configuration", () => {
    const release = { extensions: [tailscale] };
    const deployed = deploy({ machine: { patches: [service("tailscale")] } }, release);
    assert.deepEqual(check({}, release, deployed).extensions.xcp01, []);
  });

  it("are restored if the stack file reverts a change that a failed run has started", () => {
    const changed = { nodes: { extensions: ["siderolabs/crun"] } };
    const failed = { ...deploy({}), nodes: deploy(changed).nodes };
    const upgradeWith = (settings: Record<string, unknown>, deployed = failed) =>
      withRevertedImages(deployed, check(settings, {}, deployed).plan.facts).upgradingTo;
    assert.deepEqual(upgradeWith({}), { talos: "v1.13.9", kubernetes: "1.35.12" });
    assert.equal(upgradeWith(changed), undefined, "the configuration changes, so the upgrade continues");
    assert.equal(upgradeWith({}, deploy({})), undefined);
  });

  it("cannot get the guest agent before the VM has its port", () => {
    const deployed = deploy({}, { extensions: [] });
    assert.deepEqual(check({ nodes: { extensions: [agent] } }, { extensions: [] }, deployed).problems, [
      `nodes.extensions: cannot add ${agent} to xcp01, whose VM has no port for the agent until it is powered off and on (for one VM at a time, run \`qm set 50011 --agent 1\`, shut it down and start it; then run \`pulumi refresh\` and \`up\`)`,
    ]);
    Object.assign(deployed.nodes.get("xcp01") ?? {}, { hasAgent: true });
    assert.deepEqual(check({}, {}, deployed).problems, []);
  });

  it("for NVIDIA are removed before the GPU, and added after it if the VM cannot be restarted", () => {
    const both = { ...pool({ extensions: nvidia }), ...gpu, ...plugin };
    assert.match(
      check(pool({}), {}, deploy(both)).problems.join(),
      /^workers.gpu.extensions: cannot remove the GPU of/,
    );
    assert.deepEqual(check({ ...pool({}), ...gpu }, {}, deploy(both)).problems, []);
    assert.deepEqual(check(both, {}, deploy(pool({}))).problems, []);
    const plain = { extensions: [] };
    assert.match(check(both, plain, deploy(pool({}), plain)).problems.join(), /xgpu01, whose VM has no guest agent/);
  });
});
