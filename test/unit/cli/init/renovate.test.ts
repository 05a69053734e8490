import assert from "node:assert/strict";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, matchesGlob } from "node:path";
import jsonata from "jsonata";
import { parse, stringify } from "yaml";
import { releaseKeys } from "../../../../src/addons/versions/named-version.ts";
import { refusedStep } from "../../../../src/addons/versions/upgrade-rules.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { completedRenovateFile, renovateFiles } from "../../../../src/cli/init/renovate.ts";
import { dependencyOf, looksAt, type Manager, regexDependencies, sourceOf } from "../../../support/renovate.ts";

/** Has the `renovate.json` of Orrery 1.1. */
const site = join(import.meta.dirname, "renovate-site");
const read = (file: string): string => readFileSync(join(site, file), "utf8");

const sites = {
  "a new site": () => renovateFiles(site)["renovate.json"],
  "a site whose file lacks rules, after init": () => completedRenovateFile(site),
};

for (const [title, rules] of Object.entries(sites)) {
  describe(`Renovate in ${title}`, () => {
    async function expectIn(file: string, text: string, expected: string[]): Promise<void> {
      const managers: Manager[] = JSON.parse(rules() ?? "").customManagers;
      const lists = managers
        .filter((manager) => looksAt(manager, file))
        .map(async (manager) => {
          if (manager.customType === "regex") return regexDependencies(manager, text);
          const results = await jsonata(manager.matchStrings.join()).evaluate([parse(text)]);
          return [results ?? []].flat().map((fields) => dependencyOf(manager, fields));
        });
      const found = (await Promise.all(lists)).flat().map(({ source, version }) => `${source} ${version}`);
      assert.deepEqual(found.sort(), expected.sort());
    }

    it("finds the versions of the releases in each spelling", () =>
      expectIn("Pulumi.shared.yaml", read("Pulumi.shared.yaml"), [
        "github-releases siderolabs/talos 1.14.1",
        "github-releases siderolabs/talos 1.14.5",
        "docker ghcr.io/siderolabs/kubelet 1.35.12",
        "helm https://helm.cilium.io cilium 1.20.5",
        "github-releases kubernetes-sigs/gateway-api 1.6.1",
        "helm https://argoproj.github.io/argo-helm argo-cd 10.1.2",
        "helm https://charts.example.net app 3.0.0",
        "docker ghcr.io/spegel-org/helm-charts/spegel 0.7.5",
        "helm https://kubernetes.github.io/autoscaler cluster-autoscaler 9.59.1",
        "docker registry.example.net:5000/frr v10.1.0",
      ]));

    it("finds overrides and own charts, but no values", () =>
      expectIn("Pulumi.x.yaml", read("Pulumi.x.yaml"), [
        "helm https://charts.jetstack.io cert-manager v1.21.2",
        "github-releases kubernetes-sigs/gateway-api 1.7.1",
        "docker registry.example.net/charts/podinfo 6.9.2",
        "helm https://charts.example.net app 3.1.0",
        "helm https://stakater.github.io/stakater-charts reloader 2.2.17",
        "helm https://helm.cilium.io cilium 1.20.4",
      ]));

    it("finds every chart of the catalogue in a release", () => {
      const addons = catalogue().filter(({ name, chart }) => chart && !releaseKeys.has(name));
      const charts = Object.fromEntries(addons.map(({ name }) => [name, "1.2.3"]));
      const text = stringify({ config: { "orrery:shared": { releases: { stable: { charts } } } } });
      return expectIn(
        "Pulumi.shared.yaml",
        text,
        addons.map(({ chart }) => `${chart && sourceOf(chart)} 1.2.3`),
      );
    });

    it("finds the image tags of the releases", () => {
      const stable = { imageTags: { openbao: "2.6.7", seaweedfs: "4.50", unknown: "1" } };
      const releases = { stable, next: { imageTags: { curl: "9.0.0" } }, plain: {} };
      return expectIn("Pulumi.shared.yaml", stringify({ config: { "orrery:shared": { releases } } }), [
        "docker quay.io/openbao/openbao 2.6.7",
        "docker docker.io/chrislusf/seaweedfs 4.50",
        "docker docker.io/curlimages/curl 9.0.0",
      ]);
    });

    it("reads the digest of an image tag, under a name that Renovate finds in the file when it replaces both", async () => {
      const digest = `sha256:${"0123abcd".repeat(8)}`;
      const stable = { imageTags: { openbao: `2.6.7@${digest}`, curl: "9.0.0", unknown: `1@${digest}` } };
      const managers: Manager[] = JSON.parse(rules() ?? "").customManagers;
      const query = managers.flatMap(({ matchStrings }) => matchStrings).find((text) => text.includes("imageTags"));
      const found = await jsonata(query ?? "").evaluate([{ config: { "orrery:shared": { releases: { stable } } } }]);
      const curl = "docker.io/curlimages/curl";
      assert.deepEqual(JSON.parse(JSON.stringify(found)), [
        { depName: "openbao", packageName: "quay.io/openbao/openbao", currentValue: "2.6.7", currentDigest: digest },
        { depName: curl, packageName: curl, currentValue: "9.0.0" },
      ]);
    });

    it("pins actions to digests, and nothing else", () => {
      const all: { pinDigests?: true; matchDepTypes?: string[] }[] = JSON.parse(rules() ?? "").packageRules;
      assert.deepEqual(
        all.filter((rule) => rule.pinDigests).map((rule) => rule.matchDepTypes),
        [["action"]],
      );
    });

    it("finds add-on files and Orrery itself", async () => {
      const charts = `{ chart: { version: '1.0.0', name: 'a', repository: 'oci://example.net/c/' }, namespace: { name: "n" } }
        { chart: { repository: "https://example.net", name: "b", version: "2.0.0" } }`;
      await expectIn("addons/a.ts", charts, ["docker example.net/c/a 1.0.0", "helm https://example.net b 2.0.0"]);
      const orrery = "https://github.com/example/orrery/releases/download/v1.0.0/orrery.tgz";
      await expectIn("package.json", JSON.stringify({ orrery }), ["github-releases example/orrery v1.0.0"]);
    });

    it("proposes each minor version of the charts that cannot skip one", () => {
      const all: { separateMultipleMinor?: true; matchDepNames: string[] }[] = JSON.parse(rules() ?? "").packageRules;
      const patterns = all.flatMap((rule) => (rule.separateMultipleMinor ? rule.matchDepNames : []));
      for (const { name } of catalogue().filter(({ name }) => refusedStep(name, "1.1.0", "1.3.0"))) {
        assert.ok(
          patterns.some((pattern) => matchesGlob(name, pattern)),
          name,
        );
      }
    });
  });
}

describe("an existing renovate.json", () => {
  let folder: string;
  const completed = (text: string): string | undefined => {
    writeFileSync(join(folder, "renovate.json"), text);
    return completedRenovateFile(folder);
  };
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-renovate-"));
    cpSync(site, folder, { recursive: true });
  });
  after(() => rmSync(folder, { recursive: true }));

  it("keeps the user's changes, and only changes once", () => {
    const own = { ...JSON.parse(read("renovate.json")), labels: ["deps"] };
    own.customManagers[0].matchStrings = ["mine"];
    own.packageRules.push({ automerge: true });
    const text = completed(JSON.stringify(own)) ?? "";
    const { labels, customManagers, packageRules } = JSON.parse(text);
    assert.deepEqual(
      [labels, customManagers.at(-3), packageRules.at(-1)],
      [["deps"], own.customManagers[0], { automerge: true }],
    );
    assert.equal(completed(text), undefined);
  });

  it("stays as it is if it has comments, or none of Orrery's rules", () => {
    for (const text of [`// mine\n${read("renovate.json")}`, "{}", "null"]) assert.equal(completed(text), undefined);
  });
});
