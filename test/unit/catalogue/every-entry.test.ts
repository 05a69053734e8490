import assert from "node:assert/strict";
import { type Addon, secretPlaceholder } from "../../../src/addons/addon.ts";
import { planAddons } from "../../../src/addons/plan/addon-plan.ts";
import { catalogue } from "../../../src/catalogue/index.ts";
import { allDefaults } from "../../../src/config/defaults.ts";
import { withDefaults } from "../../../src/model/defaults/defaults.ts";
import { groupOf } from "../../../src/model/facts.ts";
import { configOf, factsOf } from "../addons/facts.ts";
import { clusters } from "./planned.ts";

const entries = catalogue();

function settingsOf({ settings, example }: Addon): unknown {
  return settings.parse(example ?? {});
}

/** Returns all strings in a value. */
function texts(value: unknown): string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(texts) : [];
}

describe("catalogue: every entry", () => {
  for (const addon of entries) {
    const settings = settingsOf(addon);
    const configured = addon.example ? { settings: addon.example } : true;

    it(`${addon.name}: lists its sources and pins a version`, () => {
      assert.ok(addon.sources.length > 0);
      for (const source of addon.sources) assert.match(source, /^https:\/\//);
      assert.match(addon.description, /^\S.*[^.]$/);
      if (!addon.chart) return;
      const { version } = addon.chart;
      assert.match(typeof version === "string" ? version : version(factsOf("sol")), /^v?\d+\.\d+\.\d+$/);
    });

    for (const facts of clusters.flatMap((name) => allDefaults.map((each) => withDefaults(factsOf(name), each)))) {
      const cluster = `${facts.name} with ${facts.release.defaults}`;
      it(`${addon.name}: only sets values that the chart supports, in ${cluster}`, () => {
        if (!addon.chart) {
          assert.deepEqual([addon.values, addon.valueKeys], [undefined, undefined]);
          return;
        }
        const values = addon.values?.(facts, settings) ?? {};
        const known = addon.valueKeys;
        assert.ok(known, "top-level keys of the chart are listed");
        assert.deepEqual(
          Object.keys(values).filter((key) => !known.includes(key)),
          [],
        );
        assert.deepEqual([...known].sort(), [...new Set(known)].sort(), "no key twice");
      });

      it(`${addon.name}: has no secrets in values or objects, in ${cluster}`, () => {
        const visible = [addon.values, addon.objectsBefore, addon.objects].flatMap((part) =>
          texts(part?.(facts, settings)),
        );
        assert.deepEqual(
          visible.filter((text) => text.includes(secretPlaceholder)),
          [],
        );
        for (const { configKey, keys } of addon.secrets?.(facts, settings) ?? []) {
          assert.match(configKey, /^[a-z][A-Za-z0-9]+$/);
          assert.ok(texts(keys).some((text) => text.includes(secretPlaceholder)));
        }
      });
    }

    it(`${addon.name}: suggests a solution for each unmet need`, () => {
      const wanted = addon.needs?.(factsOf("sol"), settings) ?? [];
      const alone = { cilium: false, "gateway-api": false, [addon.name]: configured };
      const { problems } = planAddons(configOf({ addons: alone }), factsOf("sol"));
      const own = problems.filter(
        ({ path, message }) =>
          (path === `addons.${addon.name}` && message.startsWith("needs ")) ||
          (path.startsWith(`addons.${addon.name}.settings.`) && message.startsWith("names ")),
      );
      const provided = new Set(addon.provides?.(factsOf("sol"), settings));
      const unmet = wanted.filter(({ capability }) => !provided.has(capability));
      if (addon.name === "cilium" || addon.name === "gateway-api") return;
      assert.equal(own.length, unmet.length);
      for (const { hint } of own) assert.ok(hint, "there is a hint");
    });
  }

  it("only have objects of kinds that the entry, Kubernetes or one of its needs defines", () => {
    const defined = new Map<string, Set<string>>();
    const kindsOf = ({ definitions = {} }: Addon) =>
      Object.entries(definitions).flatMap(([apiVersion, { namespaced = [], clusterWide = [] }]) =>
        [...namespaced, ...clusterWide].map((kind) => `${apiVersion} ${kind}`),
      );
    for (const addon of entries.filter(({ provides }) => provides)) {
      const capability = `crd:${groupOf(Object.keys(addon.definitions ?? {})[0] ?? "")}`;
      defined.set(capability, new Set([...(defined.get(capability) ?? []), ...kindsOf(addon)]));
    }
    for (const addon of entries) {
      const facts = factsOf("sol");
      const settings = settingsOf(addon);
      const own = kindsOf(addon);
      const needed = (addon.needs?.(facts, settings) ?? []).flatMap(({ capability }) => [
        ...(defined.get(capability) ?? []),
      ]);
      const undefinedKinds = [addon.objectsBefore, addon.objects]
        .flatMap((part) => part?.(facts, settings) ?? [])
        .map(({ apiVersion, kind }) => `${apiVersion} ${kind}`)
        .filter((kind) => /\.[a-z]+\//.test(kind) && !/^[a-z.]*\.?k8s\.io\//.test(kind))
        .filter((kind) => !own.includes(kind) && !needed.includes(kind));
      assert.deepEqual(undefinedKinds, [], addon.name);
    }
  });
});
