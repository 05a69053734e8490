import assert from "node:assert/strict";
import {
  changesXdsMode,
  compatibilityFor,
  hasOlderDefaults,
} from "../../../../../src/catalogue/cilium/upgrade-compatibility.ts";
import { platformConfig } from "../../../../support/platform.ts";
import { byGit, byPulumi, type Deploy } from "./deliveries.ts";

describe("Cilium's upgradeCompatibility", () => {
  const table: [string, string, Parameters<typeof compatibilityFor>[1], string | undefined][] = [
    ["is not set in a new cluster", "1.20.5", {}, undefined],
    ["is not set without an upgrade", "1.20.5", { version: "1.20.5" }, undefined],
    ["is not set by a patch", "1.20.5", { version: "1.20.2" }, undefined],
    ["is not set by a rollback", "1.19.11", { version: "1.20.5" }, undefined],
    ["is the deployed minor version", "1.20.5", { version: "1.19.11" }, "1.19"],
    ["stays in the next upgrade", "1.21.0", { version: "1.20.5", value: "1.19" }, "1.19"],
    ["stays in a rollback", "1.19.11", { version: "1.20.5", value: "1.19" }, "1.19"],
  ];
  for (const [title, planned, deployed, expected] of table) {
    it(title, () => assert.equal(compatibilityFor(planned, deployed), expected));
  }

  it("only has an effect with some charts", () => {
    const pairs = [
      "1.19.11 1.16",
      "1.19.11 1.18",
      "1.20.2 1.19",
      "1.20.4 1.19",
      "1.20.12 1.18",
      "1.21.0 1.20",
      "1.21.0 1.21",
    ];
    assert.deepEqual(
      pairs.filter((pair) => hasOlderDefaults(...(pair.split(" ") as [string, string]))),
      ["1.19.11 1.16", "1.20.2 1.19", "1.21.0 1.20"],
    );
  });

  it("only keeps Envoy's xDS mode in 1.21 with a value before 1.20", () => {
    const pairs = ["1.20.6 1.19", "1.20.6 1.20", "1.21.0 1.19", "1.21.0 1.20", "1.21.0 1.21"];
    assert.deepEqual(
      pairs.filter((pair) => changesXdsMode(...pair.split(" "))),
      ["1.21.0 1.20"],
    );
  });

  const valuesIn = ({ text }: { text: string }) =>
    [...text.matchAll(/upgradeCompatibility\W+([\d.]+)/g)].map(([, each]) => each);
  const git = byGit();
  const below = (settings: object) => platformConfig({ ...settings, clusters: { media: { id: 1 } } });
  const deliveries: [string, () => Deploy, object, string[]][] = [
    ["Pulumi", byPulumi, {}, ["1.19"]],
    ["Pulumi, with a downstream cluster", byPulumi, below({}), ["1.19", "1.19"]],
    ["Sveltos from Git", git, below({ delivery: "git" }), ["1.19"]],
    ["Argo CD from Git", git, below({ delivery: "git", platform: "argocd" }), ["1.19"]],
  ];
  for (const [title, start, cluster, expected] of deliveries) {
    it(`is kept from the first minor upgrade on: ${title}`, () => {
      const deploy = start();
      const results = ["1.19.11", "1.19.11", "1.20.5", "1.20.5"].map((cilium) => deploy(cluster, { cilium }));
      assert.deepEqual(results.map(valuesIn), [[], [], expected, expected]);
      assert.deepEqual(
        results.flatMap(({ warnings }) => warnings),
        [],
      );
    });
  }

  it("has a warning while it has an effect that the stack file does not show", () => {
    const deploy = byPulumi();
    deploy({}, { cilium: "1.20.5" });
    assert.deepEqual(deploy({}, { cilium: "1.21.0" }).warnings, [
      `add-on cilium: keeps some defaults of Cilium 1.20, which a rebuilt cluster would not get; set addons.cilium.values.upgradeCompatibility to "1.20", or to "1.21" for the new defaults. Either way, the chart sets Envoy's xDS mode to "ads"`,
    ]);
    const named = (upgradeCompatibility: string) =>
      deploy({ addons: { cilium: { values: { upgradeCompatibility } } } }, { cilium: "1.21.0" });
    assert.deepEqual(named("1.20").warnings, []);
    assert.deepEqual(valuesIn(named("1.21")), ["1.21"]);
  });

  it("is not needed against the BPF masquerading of 1.21, which is disabled with any defaults", () => {
    for (const defaults of ["v1.7", "next"]) {
      const { text, warnings } = byPulumi()({}, { cilium: "1.21.0", defaults });
      assert.match(text, /"bpf":\{"masquerade":false\}/);
      assert.deepEqual(warnings, []);
    }
  });
});
