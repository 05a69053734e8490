import assert from "node:assert/strict";
import { planAddons } from "../../../src/addons/plan/addon-plan.ts";
import type { ClusterFacts } from "../../../src/model/facts.ts";
import { table } from "../../support/tables.ts";
import { configOf, factsOf } from "../addons/facts.ts";
import { at } from "./planned.ts";

/** Returns sol with GPUs on two workers, and extensions in the release. */
function withGpus(...names: string[]): ClusterFacts {
  const facts = factsOf("sol");
  const mappings: Record<string, string> = { solwk01: "igpu", solwk02: "rtx" };
  return {
    ...facts,
    release: { ...facts.release, extensions: names.map((name) => ({ name, image: `ghcr.io/${name}:v1` })) },
    nodes: facts.nodes.map((node) => {
      const mapping = mappings[node.name];
      return mapping ? { ...node, gpu: { mapping, primary: false } } : node;
    }),
  };
}

function plan(addon: string, mappings: string[] | undefined, facts: ClusterFacts) {
  const addons = { "cert-manager": true, [addon]: mappings ? { settings: { mappings } } : true };
  const planned = planAddons(configOf({ addons }), facts);
  return { ...planned, addon: planned.addons.find(({ name }) => name === addon) };
}

/** Returns the nodes that a GPU add-on configures. */
function marked(addon: string, mappings: string[] | undefined, facts: ClusterFacts): unknown[] {
  return (plan(addon, mappings, facts).addon?.machine ?? []).flatMap(({ nodes }) =>
    typeof nodes === "object" ? [nodes.name] : [],
  );
}

const nvidia = ["siderolabs/nvidia-open-gpu-kernel-modules-lts", "siderolabs/nvidia-container-toolkit-lts"];

describe("catalogue: device plugins for GPUs", () => {
  const rows: [string, string[] | undefined, string[], string[]][] = [
    ["intel-device-plugins", ["igpu"], ["siderolabs/i915"], ["solwk01"]],
    ["intel-device-plugins", undefined, ["siderolabs/xe"], ["solwk01", "solwk02"]],
    ["nvidia-device-plugin", ["rtx"], nvidia, ["solwk02"]],
    ["nvidia-device-plugin", ["other"], [], []],
  ];
  for (const [addon, mappings, extensions, nodes] of rows) {
    it(`${addon}: ${mappings?.join(" and ") ?? "every mapping"} marks ${nodes.join(" and ") || "no node"}`, () => {
      const facts = withGpus(...extensions);
      assert.deepEqual(plan(addon, mappings, facts).problems, []);
      assert.deepEqual(marked(addon, mappings, facts), nodes);
    });
  }

  it("require missing drivers in the image, but only for nodes with a GPU", () => {
    const needs = (addon: string, facts: ClusterFacts) =>
      plan(addon, undefined, facts).problems.map(({ message }) => message);
    assert.deepEqual(needs("intel-device-plugins", withGpus()), [
      "needs extension:siderolabs/i915, which is missing on solwk01, solwk02",
    ]);
    assert.deepEqual(needs("nvidia-device-plugin", withGpus(nvidia[0] as string)), [
      "needs extension:siderolabs/nvidia-container-toolkit-lts, which is missing on solwk01, solwk02",
    ]);
    assert.deepEqual(needs("nvidia-device-plugin", factsOf("sol")), []);
  });

  describe("nvidia, whose container runtime Talos 1.15 lacks,", () => {
    const refusal = /^Talos 1\.15 lacks NVIDIA's container runtime[^\n]*$/;
    const newFeature = nvidia.map((name) => name.replace("lts", "new-feature"));
    const withSettings = (settings: object): ClusterFacts => {
      const facts = factsOf("sol");
      return { ...facts, nodes: facts.nodes.map((node) => ({ ...node, settings: { ...node.settings, ...settings } })) };
    };
    const cases: [string, string, ClusterFacts, RegExp][] = [
      ["accepts Talos 1.14", "v1.14.9", withGpus(...nvidia), /^$/],
      ["refuses a VM with a GPU", "v1.15.0", withGpus(...nvidia), refusal],
      ["refuses the newest driver", "v1.15.0", withSettings({ pciDevices: ["rtx"], extensions: newFeature }), refusal],
      ["refuses a labeled node", "v1.15.0", withSettings({ labels: { "nvidia.com/gpu.present": "true" } }), refusal],
      ["accepts a cluster without GPUs", "v1.15.0", factsOf("sol"), /^$/],
    ];
    for (const [name, talos, facts, expected] of cases) {
      it(name, () => {
        const { problems } = plan("nvidia-device-plugin", undefined, {
          ...facts,
          release: { ...facts.release, talos },
        });
        assert.match(problems.map(({ message }) => message).join("\n"), expected);
      });
    }
  });

  it("nvidia: loads the modules on the node, and creates the runtime class before the pods", () => {
    const { addon } = plan("nvidia-device-plugin", ["rtx"], withGpus(...nvidia));
    const [everywhere, node] = addon?.machine ?? [];
    const contents = at(everywhere?.patch, "cluster", "inlineManifests", 0, "contents") as string;
    assert.deepEqual(JSON.parse(contents), {
      apiVersion: "node.k8s.io/v1",
      kind: "RuntimeClass",
      metadata: { name: "nvidia" },
      handler: "nvidia",
    });
    assert.equal(everywhere?.nodes, "controlplane");
    assert.equal(addon?.values.runtimeClassName, "nvidia");
    assert.deepEqual(at(node?.patch, "machine", "kernel", "modules"), [
      { name: "nvidia" },
      { name: "nvidia_uvm" },
      { name: "nvidia_drm" },
      { name: "nvidia_modeset" },
    ]);
  });

  it("run on bare-metal machines with the driver among their extensions", () => {
    const facts = factsOf("sol");
    const machine = (name: string, extensions: string[]) => {
      const node = facts.nodes.find((one) => one.name === name);
      assert.ok(node);
      const { vm: _, ...rest } = node;
      return { ...rest, metal: { maintenanceAddress: "fd00::1", installDisk: "/dev/sda", extensions } };
    };
    const nodes = [
      ...facts.nodes.slice(0, 3),
      machine("solwk01", ["siderolabs/i915", "siderolabs/mei"]),
      machine("solwk02", nvidia),
      machine("solwk03", []),
    ];
    for (const [addon, names] of [
      ["intel-device-plugins", ["solwk01"]],
      ["nvidia-device-plugin", ["solwk02"]],
    ] as const) {
      assert.deepEqual(plan(addon, undefined, { ...facts, nodes }).problems, []);
      assert.deepEqual(marked(addon, undefined, { ...facts, nodes }), names);
    }
  });

  describe("with `pciDevices`", () => {
    /** Passes `igpu` through to two workers. */
    const passed = (release: string[], first: object = {}): ClusterFacts => {
      const facts = { ...withGpus(...release), nodes: factsOf("sol").nodes };
      const settings = { solwk01: { pciDevices: ["igpu"], ...first }, solwk02: { pciDevices: ["igpu"] } };
      return { ...facts, nodes: facts.nodes.map((node) => ({ ...node, settings: settings[node.name] ?? {} })) };
    };
    const [intel, driver] = ["intel-device-plugins", { extensions: ["siderolabs/xe"] }];
    const label = { labels: { "intel.feature.node.kubernetes.io/gpu": "true" } };
    const noDriver = /^the plugin runs on no node, because the GPU has no driver on solwk01, solwk02; add /;
    table("warnings", ([addon, mappings, facts]) => plan(addon, mappings, facts).addon?.warnings ?? [], [
      [
        "name the missing driver",
        [intel, ["igpu"], passed([])],
        [
          "the plugin runs on no node, because the GPU has no driver on solwk01, solwk02; add siderolabs/i915 or siderolabs/xe to `extensions` of the pool or the node",
        ],
      ],
      ["name it without `mappings` too", [intel, undefined, passed([])], noDriver],
      [
        "name the one node that lacks it",
        [intel, ["igpu"], passed([], driver)],
        /^the plugin doesn't run on solwk02, /,
      ],
      ["skip a device that can be something else", [intel, undefined, passed([], driver)], []],
      ["skip a node that the user has labeled", [intel, undefined, passed([], label)], []],
      ["accept Intel's driver in the release", [intel, ["igpu"], passed(["siderolabs/i915"])], []],
      ["don't accept NVIDIA's there", ["nvidia-device-plugin", ["igpu"], passed(nvidia)], noDriver],
      [
        "name a mapping that no VM has",
        [intel, ["arc"], passed([])],
        /no node, because no VM has the mapping arc and /,
      ],
      ["report a cluster without GPUs", ["nvidia-device-plugin", undefined, factsOf("sol")], /no VM has a GPU and /],
    ]);

    it("intel: labels the VMs whose driver comes from the release", () => {
      assert.deepEqual(marked(intel, ["igpu"], passed(["siderolabs/i915"])), ["solwk01", "solwk02"]);
    });
  });

  it("run on nodes that are reserved for pods with a GPU", () => {
    const facts = withGpus("siderolabs/i915", ...nvidia);
    const taints = [{ key: "gpu", value: "true", effect: "NoSchedule" as const }];
    const nodes = facts.nodes.map((node) => (node.gpu ? { ...node, settings: { taints } } : node));
    const toleration = { key: "gpu", operator: "Exists", effect: "NoSchedule" };
    const intel = plan("intel-device-plugins", ["igpu"], { ...facts, nodes }).addon;
    assert.deepEqual(at(intel?.objects[0]?.spec, "tolerations"), [toleration]);
    const others = plan("nvidia-device-plugin", ["rtx"], { ...facts, nodes }).addon;
    assert.deepEqual(at(others?.values, "tolerations", 1), toleration);
  });

  it("intel: runs on labelled nodes, in the same version as the operator", () => {
    const { addon } = plan("intel-device-plugins", ["igpu"], withGpus("siderolabs/i915"));
    const spec = addon?.objects[0]?.spec;
    assert.equal(at(spec, "image"), `intel/intel-gpu-plugin:${addon?.version}`);
    assert.deepEqual(at(addon?.machine[0]?.patch, "machine", "nodeLabels"), at(spec, "nodeSelector"));
  });
});
