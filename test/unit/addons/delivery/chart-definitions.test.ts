import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type * as pulumi from "@pulumi/pulumi";
import type { AddonPlan } from "../../../../src/addons/addon.ts";
import { archivePath, packChart } from "../../../../src/addons/charts/archive.ts";
import { type Definition, updateDefinitions } from "../../../../src/addons/delivery/chart-definitions.ts";
import { type DeliveryHooks, deliveryHooks } from "../../../../src/addons/delivery/delivery-hooks.ts";
import { ownDefinitionsNotice, updateOwnDefinitions } from "../../../../src/addons/delivery/own-definitions.ts";
import { writeAtomically } from "../../../../src/util/write-atomically.ts";
import { fakeKubectl, fileOf } from "../../../support/kubectl.ts";
import { runMocked } from "../../../support/mocks.ts";
import { planned } from "../../catalogue/planned.ts";
import { newPlatform } from "../facts.ts";

describe("definitions in a chart", () => {
  const kubectl = fakeKubectl();
  const folder = mkdtempSync(join(tmpdir(), "orrery-definitions-"));
  after(() => rmSync(folder, { recursive: true }));

  const definition = (name: string, group: string) =>
    `kind: CustomResourceDefinition\nmetadata: { name: ${name} }\nspec: { group: ${group} }\n`;
  const archive = join(folder, "gateway-helm-v2.tgz");
  writeFileSync(
    archive,
    packChart("gateway-helm", "v2", {
      "crds/own.yaml": `${definition("backends", "gateway.envoyproxy.io")}---\n`,
      "charts/crds/crds/more.yaml": definition("proxies", "gateway.envoyproxy.io"),
      "crds/others.yaml": definition("gateways", "gateway.networking.k8s.io"),
      "templates/object.yaml": definition("rendered", "gateway.envoyproxy.io"),
    }),
  );

  it("are updated with it, because Helm does not, except those of other add-ons", async () => {
    let applied: string[] = [];
    kubectl.respond = (_, args) => {
      const { items } = JSON.parse(fileOf("--filename", args)) as { items: { metadata: { name: string } }[] };
      applied = items.map(({ metadata }) => metadata.name);
      return "";
    };
    const definitions = { "gateway.envoyproxy.io/v1alpha1": { namespaced: ["Backend"] } };
    await updateDefinitions({ name: "envoy-gateway", definitions }, archive, "kubeconfig");
    assert.deepEqual(applied.sort(), ["backends", "proxies"]);
    assert.match(
      kubectl.commands[0] ?? "",
      /^apply --server-side --force-conflicts --field-manager=orrery --timeout=600s /,
    );
  });

  describe("that an earlier installation has left", () => {
    const prefix = "customresourcedefinition.apiextensions.k8s.io";
    const install = async (found: string, verb: string, inputs = {}) => {
      const args = { ...newPlatform(), addons: [], folder };
      kubectl.commands.length = 0;
      kubectl.respond = (command) => (command.startsWith("get customresourcedefinitions ") ? found : "");
      const { result } = await runMocked(() => deliveryHooks("sol", args), {}, "sol");
      const takeOver = (result as DeliveryHooks).direct.beforeCreate?.find(({ name }) =>
        name.endsWith("-take-over"),
      ) as pulumi.ResourceHook;
      const newInputs = { name: "envoy-gateway", namespace: "envoy-gateway", chart: "gateway-helm-v2.tgz", ...inputs };
      await takeOver.callback({ newInputs } as unknown as pulumi.ResourceHookArgs);
      return kubectl.commands.filter((command) => command.startsWith(verb)).length;
    };

    it("are updated before the next installation", async () => {
      assert.equal(await install(`${prefix}/a.example.net\n${prefix}/backends.gateway.envoyproxy.io\n`, "apply"), 1);
      assert.equal(await install(`${prefix}/a.example.net\n`, "apply"), 0);
    });

    it("reveal an adopted Sveltos, which must stop renewing its token", async () => {
      const sveltos = { name: "sveltos", namespace: "projectsveltos", values: planned("sol", "sveltos").values };
      const patches = (found: string) => install(`${prefix}/${found}\n`, "patch sveltosclusters", sveltos);
      assert.equal(await patches("sveltosclusters.lib.projectsveltos.io"), 1);
      assert.equal(await patches("a.example.net"), 0);
    });
  });

  describe("of the user", () => {
    const crd = (name: string, group = "example.net") =>
      `${definition(name, group).replace(/ }\n$/, ", versions: [{ name: v2 }] }")}\n---\n`;
    const write = (name: string, text: string, more = {}) => {
      const chart = { repository: "https://charts.example.net", name, version: "2.0.0" };
      writeAtomically(
        join(folder, archivePath(chart)),
        packChart(name, chart.version, { "crds/all.yaml": text, ...more }),
      );
      return { name, chart, objects: [], objectsBefore: [] };
    };
    const live = (name: string, manager: string, more = {}, storedVersions = ["v2"]) => ({
      metadata: { name, managedFields: [{ manager }, { manager: "kube-apiserver" }], ...more },
      status: { storedVersions },
    });
    const managing = (manager: string, field: string) => ({ manager, fieldsV1: { "f:spec": { [field]: {} } } });
    const upgrade = async (from: string) => {
      const names = ["own", "added", "updated", "foreign", "templated", "shared", "migrated", "changed", "program"];
      const others = crd("gateways", "gateway.networking.k8s.io") + crd("monitors", "example.org");
      const widgets = write("widgets", names.map((name) => crd(name)).join("") + others, {
        "charts/enabled/crds/all.yaml": crd("parts", "parts.example.net") + crd("new-parts", "parts.example.net"),
        "charts/disabled/crds/all.yaml": crd("unwanted", "unwanted.example.net"),
      });
      const addons = [widgets, write("gadgets", crd("shared")), write("gateway-api", "")] as unknown as AddonPlan[];
      const helm = "pulumi-resource-kubernetes";
      const items = [
        live("own", helm),
        live("updated", "orrery"),
        live("foreign", "helm"),
        live("templated", helm, { annotations: { "meta.helm.sh/release-name": "other" } }),
        live("shared", helm),
        live("migrated", helm, {}, ["v1", "v2"]),
        live("changed", helm, { managedFields: [{ manager: helm }, managing("operator", "f:versions")] }),
        live("program", "pulumi-kubernetes-5ba382c4"),
        live("parts", helm, { managedFields: [managing(helm, "f:versions"), managing("cainjector", "f:conversion")] }),
      ];
      let applied: string[] = [];
      kubectl.respond = (command, args) => {
        if (command.startsWith("get ")) return JSON.stringify({ kind: "List", items });
        applied = JSON.parse(fileOf("--filename", args)).items.map(({ metadata }: Definition) => metadata.name);
        return "";
      };
      const after = { name: "widgets", chart: archivePath(widgets.chart), version: "2.0.0" };
      const context = { addons, folder, provided: ["crd:example.org"] };
      const warnings = await updateOwnDefinitions([{ ...after, version: from }, after], context, "kubeconfig");
      return {
        applied,
        kept: warnings.map((text) => /CRDs (.*) are not updated, because (.*?);/.exec(text)?.slice(1)),
      };
    };

    it("are updated if the stack has created them for this chart alone", async () => {
      assert.deepEqual(await upgrade("1.0.0"), {
        applied: ["own", "added", "updated", "parts", "new-parts"],
        kept: [
          ["foreign, templated, program", "another tool has installed them"],
          ["shared", "they also belong to add-on gadgets"],
          ["migrated", "the chart lacks a version in their status.storedVersions"],
          ["changed", "operator has changed them"],
          ["gateways", "they also belong to add-on gateway-api"],
          ["monitors", "they also belong to another tool"],
        ],
      });
    });

    it("are announced by the preview of an upgrade", () => {
      const [before, after, without] = [crd("same"), crd("same") + crd("added"), ""].map((text, index) => ({
        name: "widgets",
        chart: archivePath(write(`widgets${index}`, text).chart),
        version: `${index}.0.0`,
      }));
      assert.match(ownDefinitionsNotice([before, after], folder) ?? "", /; new or changed: added$/);
      assert.equal(ownDefinitionsNotice([after, after], folder), undefined);
      assert.equal(ownDefinitionsNotice([after, before], folder), undefined);
      assert.equal(ownDefinitionsNotice([after, without], folder), undefined);
    });

    it("stay in a downgrade", async () => {
      assert.deepEqual(await upgrade("3.0.0"), { applied: [], kept: [] });
    });
  });

  it("need no change if the chart has none", async () => {
    await updateDefinitions({ name: "reloader" }, archive, "kubeconfig");
    assert.deepEqual(kubectl.commands, []);
  });
});
