import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type * as pulumi from "@pulumi/pulumi";
import { packChart } from "../../../../catalogue/charts/archive.ts";
import { updateDefinitions } from "../../../../catalogue/delivery/chart-definitions.ts";
import { type DeliveryHooks, deliveryHooks } from "../../../../catalogue/delivery/delivery-hooks.ts";
import { fakeKubectl, fileOf } from "../../../support/kubectl.ts";
import { runMocked } from "../../../support/mocks.ts";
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

  it("are also updated before an installation, if an earlier one has left them", async () => {
    const args = { ...newPlatform(), addons: [], folder };
    const install = async (found: string) => {
      kubectl.commands.length = 0;
      kubectl.respond = (command) => (command.startsWith("get customresourcedefinitions ") ? found : "");
      const { result } = await runMocked(() => deliveryHooks("sol", args), {}, "sol");
      const takeOver = (result as DeliveryHooks).direct.beforeCreate?.at(-1) as pulumi.ResourceHook;
      const newInputs = { name: "envoy-gateway", namespace: "envoy-gateway", chart: "gateway-helm-v2.tgz" };
      await takeOver.callback({ newInputs } as unknown as pulumi.ResourceHookArgs);
      return kubectl.commands.filter((command) => command.startsWith("apply ")).length;
    };
    const prefix = "customresourcedefinition.apiextensions.k8s.io";
    assert.equal(await install(`${prefix}/a.example.net\n${prefix}/backends.gateway.envoyproxy.io\n`), 1);
    assert.equal(await install(`${prefix}/a.example.net\n`), 0);
  });

  it("need no change if the chart has none", async () => {
    await updateDefinitions({ name: "reloader" }, archive, "kubeconfig");
    assert.deepEqual(kubectl.commands, []);
  });
});
