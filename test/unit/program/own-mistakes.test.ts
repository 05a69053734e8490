import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { Protection } from "../../../src/program/cluster/protection.ts";
import { Network, PlatformAddons, program, TalosCluster, TalosImage } from "../../../src/program/public.ts";
import { exampleFolder as folder } from "../../../src/setup/places.js";
import { runMocked } from "../../support/mocks.ts";

async function warningsOf(main): Promise<string[]> {
  const [warnings, { warn }] = [[], console];
  console.warn = (text) => warnings.push(text);
  try {
    await runMocked(main, {}, "luna");
    return warnings;
  } finally {
    console.warn = warn;
  }
}

describe("a user's Kubernetes object", () => {
  const namespace = (name, opts?) => new pulumi.CustomResource("kubernetes:core/v1:Namespace", name, {}, opts);
  const withOwn = (add) => {
    const compose = (plan) => {
      const [image, network] = [new TalosImage(plan.name, { plan }), new Network(plan.name, { plan })];
      const cluster = new TalosCluster(plan.name, { plan, image, network });
      add(new PlatformAddons(plan.name, { plan, cluster }).kubernetes);
    };
    return program({ folder, compose });
  };

  it("is refused without a provider", async () => {
    await assert.rejects(
      warningsOf(() => withOwn(() => [namespace("shop"), namespace("blog")])),
      /Namespace shop has no provider.*another cluster.*platform.kubernetes/,
    );
    // The components must finish their registrations with these mocks.
    await sleep(200);
  });

  it("is accepted with its own provider, or with that of its parent", async () => {
    const add = (provider) => {
      namespace("shop", { provider });
      namespace("blog", {
        parent: new pulumi.ComponentResource("test:index:App", "app", {}, { providers: [provider] }),
      });
    };
    assert.deepEqual(await warningsOf(() => withOwn(add)), []);
  });

  it("is accepted if the stack's configuration selects a cluster", async () => {
    const before = pulumi.runtime.allConfig();
    const main = () => {
      pulumi.runtime.setConfig("kubernetes:context", "other");
      return withOwn(() => namespace("shop"));
    };
    assert.deepEqual(await warningsOf(main).finally(() => pulumi.runtime.setAllConfig(before)), []);
  });
});

describe("protect in the lab", () => {
  const protect = (isInFile, options, kinds) =>
    warningsOf(() => {
      const protection = new Protection("luna", isInFile, {
        mode: { kind: "up" },
        caller: { unprotected: true },
        ...options,
      });
      for (const kind of kinds) protection.addComponent(kind);
    });

  it("warns once during a destroy that it is ignored", async () => {
    const text = (place) =>
      `warning: [runtime] the lab ignores \`protect\` in ${place}; on real hosts, it refuses this destroy`;
    assert.deepEqual(await protect(true, { mode: { kind: "destroy" } }, ["Network"]), [text("Pulumi.luna.yaml")]);
    assert.deepEqual(await protect(false, { mode: { kind: "destroy" } }, ["Network"]), [
      text("the options of Network"),
    ]);
  });

  it("is silent in other runs, and for a cluster without it", async () => {
    assert.deepEqual(await protect(true, {}, ["Network"]), []);
    assert.deepEqual(await protect(false, { mode: { kind: "destroy" } }, []), []);
  });
});
