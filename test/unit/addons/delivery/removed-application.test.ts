import assert from "node:assert/strict";
import type * as pulumi from "@pulumi/pulumi";
import { type DeliveryHooks, deliveryHooks } from "../../../../src/addons/delivery/delivery-hooks.ts";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { DeployedStack } from "../../../../src/operations/guards/deployed-stack.ts";
import { fakeKubectl, fileOf } from "../../../support/kubectl.ts";
import { runMocked } from "../../../support/mocks.ts";
import { configOf, factsOf, newPlatform } from "../facts.ts";

describe("the Application of a disabled add-on", () => {
  const kubectl = fakeKubectl();
  const metadata = { name: "longhorn", namespace: "argocd" };

  const hook = "pre-delete-finalizer.argocd.argoproj.io";
  const cascade = "resources-finalizer.argocd.argoproj.io";
  for (const [finalizers, expected] of [
    [undefined, [cascade]],
    [[cascade], [cascade]],
    // Argo CD adds it if the chart has a job for its removal.
    [[hook], [hook, cascade]],
  ]) {
    it(`has ${expected?.join(" and ")} after ${finalizers?.join() ?? "none"}`, async () => {
      const { result } = await runMocked(() => deliveryHooks("sol", { ...newPlatform(), addons: [] }), {}, "sol");
      let patch: unknown;
      kubectl.respond = (command, args) => {
        if (command.startsWith("get ")) return JSON.stringify({ items: [{ metadata: { ...metadata, finalizers } }] });
        patch = JSON.parse(fileOf("--patch-file", args));
        return "";
      };
      const removal = (result as DeliveryHooks).argocd.beforeDelete?.at(-1) as pulumi.ResourceHook;
      await removal.callback({ oldInputs: { metadata } } as unknown as pulumi.ResourceHookArgs);
      assert.deepEqual(patch, { metadata: { finalizers: expected } });
    });
  }
});

describe("the Application of an add-on that moves", () => {
  const kubectl = fakeKubectl();

  for (const delivery of ["direct", "flux", "sveltos"] as const) {
    it(`is paused before ${delivery} installs the add-on, unless another tool has created it`, async () => {
      const deployed = new DeployedStack(["urn:pulumi:sol::orrery::Application::sol-reloader-application"]);
      const { result } = await runMocked(
        () => deliveryHooks("sol", { ...newPlatform(), deployed, addons: [] }),
        {},
        "sol",
      );
      const patches: unknown[] = [];
      kubectl.respond = (_, args) => {
        patches.push([args[4], JSON.parse(fileOf("--patch-file", args))]);
        return "";
      };
      const hooks = (result as DeliveryHooks)[delivery].beforeCreate as pulumi.ResourceHook[];
      for (const name of ["reloader", "longhorn"]) {
        const newInputs = delivery === "direct" ? { name } : { metadata: { name } };
        await hooks.find((hook) => hook.name === "sol-pause-argocd")?.callback({ newInputs } as never);
      }
      assert.deepEqual(patches, [["reloader", { spec: { syncPolicy: { automated: null } } }]]);
    });

    it(`is resumed when a failed move to ${delivery} is reverted`, async () => {
      const name = "reloader";
      const deployed = new DeployedStack(["urn:pulumi:sol::orrery::Application::sol-reloader-application"]);
      const config = configOf({ addons: { argocd: true, reloader: { delivery: "argocd" } } });
      const { addons } = planAddons(config, factsOf("sol"));
      const { result } = await runMocked(() => deliveryHooks("sol", { ...newPlatform(), deployed, addons }), {}, "sol");
      const patches: unknown[] = [];
      kubectl.respond = (command, args) => {
        if (command.startsWith("patch applications")) patches.push([args[4], JSON.parse(fileOf("--patch-file", args))]);
        return "";
      };
      const { beforeDelete = [], afterDelete = [] } = (result as DeliveryHooks)[delivery];
      const oldInputs = {
        direct: { name, namespace: name },
        flux: { metadata: { name, namespace: "flux-system" }, spec: { targetNamespace: name } },
        sveltos: { metadata: { name }, spec: { helmCharts: [{ releaseName: name, releaseNamespace: name }] } },
      }[delivery];
      await ([...beforeDelete, ...afterDelete].at(-1) as pulumi.ResourceHook).callback({ oldInputs } as never);
      assert.deepEqual(patches, [[name, { spec: { syncPolicy: { automated: { prune: true, selfHeal: true } } } }]]);
    });
  }
});
