import assert from "node:assert/strict";
import { globSync, readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import type { ClusterFacts } from "../../../src/addons/addon.ts";
import { effectiveChart } from "../../../src/addons/versions/chart-version.ts";
import { catalogue } from "../../../src/catalogue/index.ts";
import { firstRelease } from "../../../src/cli/init/templates.ts";
import { knownPatches } from "../../../src/config/compatibility.ts";
import { earlierProviders } from "../../../src/program/charts/providers.compat.ts";
import { exampleFolder, projectFolder } from "../../../src/setup/places.js";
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
    "{components,examples,src/{addons,catalogue,operations,program,proxmox,talos,util}}/**/*.ts",
    "src/features/*/!(cli)/**/*.ts",
    "examples/*/Pulumi.*.yaml",
    "src/config/{compatibility,talos-versions}.ts",
    "src/model/defaults/images.ts",
    "src/cli/init/templates.ts",
  ],
  // These files record versions that must not be raised.
  {
    cwd: projectFolder,
    exclude: ["src/addons/versions/{advisories,earlier-versions.compat}.ts", "src/addons/charts/value-keys.ts"],
  },
);

function foundIn(file: string, managers = customManagers) {
  return managers.filter((each) => looksAt(each, file)).flatMap((each) => regexDependencies(each, read(file)));
}

/** Limits, examples and placeholders. */
const notPinned = [
  "src/catalogue/argocd/argocd.ts 10.2.3",
  "src/catalogue/argocd/argocd.ts 10.20.9",
  "src/catalogue/cilium/announcing-nodes.ts 1.20.2",
  "src/catalogue/cilium/announcing-nodes.ts 1.21.0",
  "src/catalogue/cilium/upgrade-compatibility.ts 1.20.0",
  "src/features/downstream/guards/cluster-api-versions.ts 1.14.6",
  "src/features/downstream/guards/cluster-api-versions.ts 1.15.1",
  "src/catalogue/envoy-gateway.ts 1.9.0",
  "src/catalogue/gateway-api/version.ts 1.6.1",
  "src/catalogue/spegel.ts 1.12.8",
  "src/features/downstream/delivery/argocd-downstream.ts 1.0.0",
  "src/addons/plan/own-sources.ts 1.2.3",
  "examples/home/Pulumi.shared.yaml 2.2.21",
  "examples/own-flux/Pulumi.luna.yaml 31.0.1",
  "examples/own-flux/Pulumi.luna.yaml 0.49.0",
  "src/features/downstream/plan/talos-form.compat.ts 0.6.12",
  "src/addons/versions/providers.ts v1.12.10",
  "src/features/downstream/resources/crossplane/placeholders.ts 0.990801.0",
  "src/features/downstream/resources/crossplane/placeholders.ts v0.990802.0",
  "src/config/compatibility.ts 0.0.0",
  "src/config/talos-versions.ts 1.14.9",
  `src/config/talos-versions.ts ${firstRelease.talos}`,
  "src/operations/sdk-patches/supported-sdk.ts 3.279.0",
  "src/program/guards/references/reassigned-addresses.ts 1.18.2",
  "src/program/guards/references/reassigned-addresses.ts 1.20.0",
  ...Object.values(earlierProviders).map((version) => `src/program/charts/providers.compat.ts ${version}`),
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
      foundIn("src/catalogue/cert-manager.ts")
        .map(({ type }) => type)
        .slice(-2),
      ["patches", "chart"],
    );
  });
});
