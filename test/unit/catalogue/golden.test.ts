import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { stringify } from "yaml";
import { type AddonPlan, planAddons } from "../../../src/addons/plan/addon-plan.ts";
import { catalogue } from "../../../src/catalogue/index.ts";
import { allDefaults, type Defaults, oldestDefaults } from "../../../src/config/defaults.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { type ClusterPlan, planCluster } from "../../../src/program/plan/plan.ts";
import { fleet } from "../../support/fleet.ts";
import { home } from "../talos/fixtures.ts";

const folder = join(import.meta.dirname, "golden");
// Some chart versions depend on it, so it must not follow the example.
const kubernetes = "1.35.12";
const { shared, clusters } = readStackFiles(fleet);
const site = {
  shared,
  clusters: { ...clusters, home: { ...home, backup: undefined, addons: { ...home.addons, volsync: true } } },
};
const plans = plansWith(oldestDefaults);
const laterPlans = allDefaults.slice(1).map(plansWith);

function plansWith(defaults: Defaults): ClusterPlan[] {
  const releases = Object.entries(shared.releases).map(([name, release]) => [
    name,
    { ...release, defaults, kubernetes },
  ]);
  const files = { ...site, shared: { ...shared, releases: Object.fromEntries(releases) } };
  return ["sol", "luna", "terra", "home"].map((stack) => planCluster(stack, files));
}

/** Returns the plan of an add-on for a cluster, with its stack file's settings or the add-on's example. */
function planned(name: string, { config, facts, addons: enabled }: (typeof plans)[number]): AddonPlan | undefined {
  if (config.addons[name]) return enabled.find((addon) => addon.name === name);
  const example = catalogue().find((entry) => entry.name === name)?.example;
  const addon = example ? { settings: example } : true;
  const { addons } = planAddons({ ...config, addons: { ...config.addons, [name]: addon } } as typeof config, facts);
  return addons.find((addon) => addon.name === name);
}

/** Returns the parts of a plan that affect the cluster. */
function readable(plan: AddonPlan | undefined): Record<string, unknown> | undefined {
  if (!plan) return undefined;
  const {
    name,
    description,
    version,
    delivery,
    after,
    provides,
    workloads,
    timeoutSeconds,
    awaited,
    warnings,
    ...rest
  } = plan;
  return Object.fromEntries(
    Object.entries({ ...rest, ...(awaited ? {} : { awaited }) }).filter(
      ([, value]) => !(Array.isArray(value) && value.length === 0) && value !== undefined,
    ),
  );
}

/** Returns the differences between two values by path; null stands for missing ones. */
function differences(from: unknown, to: unknown, path = ""): Record<string, unknown> {
  if (!isBag(from) || !isBag(to)) {
    return JSON.stringify(from) === JSON.stringify(to) ? {} : { [path]: to ?? null };
  }
  const keys = [...new Set([...Object.keys(from), ...Object.keys(to)])];
  return Object.assign({}, ...keys.map((key) => differences(from[key], to[key], path ? `${path}/${key}` : key)));
}

function isBag(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}

/** Returns the whole plan for sol, and the differences for all other clusters and for each later version of the defaults. */
function textOf(name: string): string {
  const [first, ...others] = plans.map((plan) => readable(planned(name, plan)));
  const parts: Record<string, unknown> = { sol: first };
  for (const [index, other] of others.entries()) {
    parts[plans[index + 1]?.facts.name ?? ""] = other ? differences(first, other) : "refused";
  }
  let previous = [first, ...others];
  for (const later of laterPlans) {
    const results = later.map((plan) => readable(planned(name, plan)));
    const changes = results.map((result, index) => differences(previous[index], result));
    previous = results;
    for (const [index, { facts }] of later.entries()) {
      const own = differences(index === 0 ? {} : changes[0], changes[index]);
      if (Object.keys(own).length > 0) parts[`${facts.name} with ${facts.release.defaults}`] = own;
    }
  }
  return stringify(parts, { aliasDuplicateObjects: false, lineWidth: 0 });
}

describe("catalogue: results for sol, luna, terra and home", () => {
  for (const { name } of catalogue()) {
    it(name, () => {
      const file = join(folder, `${name}.yaml`);
      const text = textOf(name);
      if (!existsSync(file)) {
        writeFileSync(file, text);
        assert.fail(`${name}.yaml was missing and is written now: read it`);
      }
      const stored = readFileSync(file, "utf8");
      assert.equal(
        text,
        stored,
        `if this is intended, remove ${name}.yaml and run again; see "Change what an add-on deploys" in docs/development/contributing.md`,
      );
    });
  }

  it("has no file without an entry", () => {
    const names = catalogue().map(({ name }) => `${name}.yaml`);
    assert.deepEqual(
      readdirSync(folder)
        .map((file) => basename(file))
        .filter((file) => !names.includes(file)),
      [],
    );
  });
});
