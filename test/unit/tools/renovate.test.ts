import assert from "node:assert/strict";
import { globSync, readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import type { ClusterFacts } from "../../../catalogue/addon.ts";
import { catalogue } from "../../../catalogue/addons/index.ts";
import { effectiveChart } from "../../../catalogue/versions/chart-version.ts";
import { firstRelease } from "../../../cli/init/templates.ts";
import { knownPatches } from "../../../config/compatibility.ts";
import { exampleFolder, projectFolder } from "../../../setup/places.js";
import { earlierProviders } from "../../../stacks/charts/providers.compat.ts";
import { looksAt, type Manager, regexDependencies, sourceOf } from "../../support/renovate.ts";

const read = (file: string): string => readFileSync(path.join(projectFolder, file), "utf8");
const { customManagers, ignorePaths, packageRules } = JSON.parse(read("renovate.json")) as {
  customManagers: Manager[];
  ignorePaths: string[];
  packageRules: { groupName?: string; matchFileNames?: string[] }[];
};
const examples = path.relative(projectFolder, exampleFolder);
const files = globSync(
  [
    "{catalogue,components,examples,machines,operations,stacks}/**/*.ts",
    "examples/*/Pulumi.*.yaml",
    "config/{compatibility,talos-versions}.ts",
    "model/defaults/images.ts",
    "cli/init/templates.ts",
  ],
  // These files record versions that must not be raised.
  {
    cwd: projectFolder,
    exclude: ["catalogue/versions/{advisories,earlier-versions.compat}.ts", "catalogue/charts/value-keys.ts"],
  },
);

function foundIn(file: string, managers = customManagers) {
  return managers.filter((each) => looksAt(each, file)).flatMap((each) => regexDependencies(each, read(file)));
}

/** Limits, examples and placeholders. */
const notPinned = [
  "catalogue/addons/argocd/argocd.ts 10.2.3",
  "catalogue/addons/argocd/argocd.ts 10.20.9",
  "catalogue/addons/cilium/announcing-nodes.ts 1.20.2",
  "catalogue/addons/cilium/announcing-nodes.ts 1.21.0",
  "catalogue/addons/cilium/upgrade-compatibility.ts 1.20.0",
  "catalogue/addons/cluster-api-operator.ts 1.14.6",
  "catalogue/addons/cluster-api-operator.ts 1.15.1",
  "catalogue/addons/envoy-gateway.ts 1.9.0",
  "catalogue/addons/gateway-api/version.ts 1.6.1",
  "catalogue/addons/spegel.ts 1.12.8",
  "catalogue/delivery/argocd-downstream.ts 1.0.0",
  "catalogue/plan/own-sources.ts 1.2.3",
  "examples/home/Pulumi.shared.yaml 2.2.21",
  "examples/own-flux/Pulumi.luna.yaml 31.0.1",
  "examples/own-flux/Pulumi.luna.yaml 0.49.0",
  "catalogue/versions/providers.ts 0.6.12",
  "catalogue/versions/providers.ts v1.12.10",
  "components/downstream-clusters/crossplane/placeholders.ts 0.990801.0",
  "components/downstream-clusters/crossplane/placeholders.ts v0.990802.0",
  "config/compatibility.ts 0.0.0",
  "config/talos-versions.ts 1.14.9",
  `config/talos-versions.ts ${firstRelease.talos}`,
  "operations/sdk-patches/supported-sdk.ts 3.279.0",
  "stacks/guards/references/reassigned-addresses.ts 1.18.2",
  "stacks/guards/references/reassigned-addresses.ts 1.20.0",
  ...Object.values(earlierProviders).map((version) => `stacks/charts/providers.compat.ts ${version}`),
];

describe("renovate.json", () => {
  it("has no rule that finds nothing", () => {
    assert.deepEqual(
      customManagers.filter((manager) => files.every((file) => foundIn(file, [manager]).length === 0)),
      [],
    );
  });

  it("reads the stack files of the project and of the examples, which are identical", () => {
    for (const manager of customManagers) {
      const names = readdirSync(exampleFolder);
      assert.deepEqual(
        names.filter((name) => looksAt(manager, name)),
        names.filter((name) => looksAt(manager, `${examples}/${name}`)),
      );
    }
    const together = packageRules.find(({ groupName }) => groupName === "release")?.matchFileNames ?? [];
    for (const name of readdirSync(exampleFolder)) {
      const file = `${examples}/${name}`;
      const matching = [name, file].map((one) => together.some((pattern) => path.matchesGlob(one, pattern)));
      assert.deepEqual(matching, [true, true], "one change for both");
      // By default, config:recommended ignores examples.
      assert.equal(
        ignorePaths.some((pattern) => path.matchesGlob(file, pattern)),
        false,
        file,
      );
    }
  });

  it("finds each version that the catalogue can select, in the repository of its chart", () => {
    const found = files.flatMap((file) => foundIn(file)).map(({ source, version }) => `${source} ${version}`);
    const releases = [
      ...knownPatches("kubernetes").map((kubernetes) => ({ ...firstRelease, kubernetes })),
      ...knownPatches("cilium").map((cilium) => ({ ...firstRelease, cilium, gatewayApi: undefined })),
    ];
    const charts = catalogue().flatMap((addon) =>
      (addon.name === "cilium" ? [firstRelease] : releases).flatMap(
        (release) => effectiveChart(addon, { release: { ...release, defaults: "next" } } as ClusterFacts) ?? [],
      ),
    );
    // The charts of Istio share one constant.
    const wanted = charts.map(
      (chart) => `${sourceOf(chart).replace(/(istio-release\/charts) .*/, "$1 istiod")} ${chart.version}`,
    );
    assert.deepEqual(
      [...new Set(wanted)].filter((each) => !found.includes(each)),
      [],
    );
  });

  it("finds each version and image tag in the sources and the examples", () => {
    const inCode = /(?<=")v?\d+\.\d+\.\d+(?=")|(?<="[\w.-]+\/[\w./-]+:|\btag: ")[\w.-]*\d[\w.-]*(?=["@])/g;
    const inYaml = /(?<=: "?)v?\d+\.\d+\.\d+(?![.\d])/g;
    const missed = files.flatMap((file) => {
      const offsets = foundIn(file).map(({ offset }) => offset);
      const written = [...read(file).matchAll(file.endsWith(".ts") ? inCode : inYaml)];
      return written.filter(({ index }) => !offsets.includes(index)).map(([version]) => `${file} ${version}`);
    });
    assert.deepEqual(
      missed.filter((each) => !notPinned.includes(each)),
      [],
      "add a rule to renovate.json, or the version to notPinned",
    );
  });

  it("keeps the chart for an older Kubernetes in its minor version", () => {
    assert.deepEqual(
      foundIn("catalogue/addons/cert-manager.ts")
        .map(({ type }) => type)
        .slice(-2),
      ["patches", "chart"],
    );
  });
});
