import assert from "node:assert/strict";
import type { Problem } from "../../../../src/addons/addon.ts";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { configOf, factsOf } from "../facts.ts";

type Entries = Record<string, object>;

describe("hints about deliveries", () => {
  const luna = factsOf("luna");
  const facts = { ...luna, release: { ...luna.release, cilium: "1.20.5", gatewayApi: "1.6.1" } };
  const repository = { url: "https://git.example.net/clusters.git", takesOver: true };
  const gateway = { settings: { gateway: {} } };
  const example = (name: string): Entries => ({
    [name]: { settings: catalogue().find((each) => each.name === name)?.example },
  });
  const cases: Record<string, Entries> = {
    "a gateway": { "envoy-gateway": gateway },
    "a gateway that Pulumi applies": { "envoy-gateway": { ...gateway, delivery: "direct" } },
    "a gateway for a missing engine": { "envoy-gateway": { ...gateway, delivery: "sveltos" } },
    "a gateway next to monitoring and secrets": {
      "envoy-gateway": gateway,
      "external-secrets": {},
      ...example("kube-prometheus-stack"),
      openebs: { settings: { defaultClass: true } },
    },
    "an add-on that could move": { capsule: { delivery: "direct" } },
    "an add-on for a missing engine": { capsule: { delivery: "sveltos" } },
    "a secret in the values": { capsule: { delivery: "direct", values: { podLabels: { key: `\${secret:key}` } } } },
    "a chain of needs": { capsule: {}, "capsule-proxy": { delivery: "direct" } },
    "an add-on that another one needs": { capsule: { delivery: "direct" }, "capsule-proxy": { delivery: "direct" } },
  };

  for (const delivery of ["argocd", "flux"]) {
    const problemsOf = (addons: Entries): Problem[] => planAddons(configOf({ delivery, addons }), facts).problems;
    for (const [title, entries] of Object.entries(cases)) {
      it(`work in one step for ${title}, with ${delivery}`, () => {
        const addons: Entries = { [delivery]: { settings: { repository } }, "cert-manager": {}, ...entries };
        const [first = assert.fail("nothing is refused")] = problemsOf(addons);
        for (const choice of `${first.hint}`.split(", or ")) {
          const next = { ...addons };
          for (const [, name = ""] of choice.matchAll(/addons\.([\w-]+)\.delivery/g)) {
            next[name] = { ...next[name], delivery: choice.split(" ").at(-1) };
          }
          assert.deepEqual(problemsOf(next), [], choice);
        }
      });
    }
  }
});
