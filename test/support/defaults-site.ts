import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { readStackFiles } from "../../src/config/load.ts";
import { defaultsOf } from "../../src/model/defaults/defaults.ts";
import type { Deployed } from "../../src/model/facts.ts";
import { StoredResources } from "../../src/model/stored-resources.ts";
import { defaultsOutput } from "../../src/program/charts/kept-defaults.ts";
import { type Existing, planCluster } from "../../src/program/plan/plan.ts";
import { deployedIn } from "../../src/program/read/deployed.ts";
import { sharedValue } from "./site.ts";

/** Stack files for each test of the current suite, and states that only have the outputs about versions. */
export function defaultsSite() {
  const path = (stack: string) => join(site.folder, `Pulumi.${stack}.yaml`);
  const site = {
    folder: "",
    deployed: new Map<string, Deployed>(),
    text: (stack: string) => readFileSync(path(stack), "utf8"),
    release(values: object = {}) {
      const usual = { talos: "v1.14.1", kubernetes: "1.35.4", cilium: "1.20.5", gatewayApi: "1.6.1" };
      const stable = { ...usual, image: { source: "factory" }, ...values };
      writeFileSync(path("shared"), stringify({ config: { "orrery:shared": sharedValue({ releases: { stable } }) } }));
    },
    /** @param stack one letter */
    cluster(stack: string, values: object) {
      const usual = { id: stack.charCodeAt(0), release: "stable", network: { mode: "vlan" } };
      const cluster = { ...usual, controlPlanes: { count: 1 }, workers: {}, ...values };
      writeFileSync(path(stack), stringify({ config: { "orrery:cluster": cluster } }));
    },
    plan: (stack: string, existing: Existing = {}) =>
      planCluster(stack, readStackFiles(site.folder), { deployed: site.deployed.get(stack), ...existing }),
    version: (stack: string, addon: string, existing?: Existing) =>
      site.plan(stack, existing).addons.find(({ name }) => name === addon)?.version,
    /** @param versions that an earlier Orrery has deployed instead */
    up(stack: string, versions: Record<string, string> = {}) {
      const { facts, addons } = site.plan(stack);
      const outputs = {
        addons: addons.map((addon) => ({ ...addon, version: versions[addon.name] ?? addon.version })),
        ...defaultsOutput(defaultsOf(facts)),
      };
      site.deployed.set(stack, {
        ...deployedIn(StoredResources.none),
        release: { ...facts.release, name: "stable" },
        outputs: () => outputs,
      });
    },
  };
  beforeEach(() => {
    site.folder = mkdtempSync(join(tmpdir(), "orrery-defaults-"));
    site.deployed.clear();
    site.release();
  });
  afterEach(() => rmSync(site.folder, { recursive: true }));
  return site;
}
