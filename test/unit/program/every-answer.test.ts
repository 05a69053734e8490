import assert from "node:assert/strict";
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runtime } from "@pulumi/pulumi";
import { stringify } from "yaml";
import { aboutStack } from "../../../src/config/hint-context.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { overridesIn } from "../../../src/config/overrides.ts";
import { type Decision, describeDecisions } from "../../../src/model/decisions.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { riskKindOf } from "../../../src/program/plan/guards/risk-keys.ts";
import { type Existing, planCluster } from "../../../src/program/plan/plan.ts";
import { program, SiteMocks } from "../../../src/program/public.ts";
import { deployedIn } from "../../../src/program/read/deployed.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { answerDecisions } from "../../support/decisions.ts";
import { type DecisionCase, decisionCases, type Files } from "./decision-cases.ts";

const { waitForRPCs } = createRequire(import.meta.url)("@pulumi/pulumi/runtime/settings.js");

describe("every answer of every decision", function () {
  this.timeout(60_000);
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-answers-"));
  });
  afterEach(() => {
    runtime.setAllConfig({});
    rmSync(folder, { recursive: true });
  });

  function write({ cluster, shared, proxmox, release, other }: Files): void {
    const file = (stack: string, config: object) =>
      writeFileSync(join(folder, `Pulumi.${stack}.yaml`), stringify({ config }, { aliasDuplicateObjects: false }));
    const versions = { talos: "v1.14.1", kubernetes: "1.36.8", cilium: "1.20.6", gatewayApi: "1.6.1" };
    const storages = {
      local: { content: ["iso"] },
      lvm: { content: ["images"] },
      tank: { content: ["images", "iso"] },
    };
    const hosts = { hosts: { pve01: {} }, storages, imageStorage: "local", diskStorage: "lvm", pool: "orrery" };
    const stable = { ...versions, image: { source: "factory" }, defaults: "v2.1", ...release };
    file("shared", { "orrery:shared": { proxmox: { ...hosts, ...proxmox }, releases: { stable }, ...shared } });
    const small = { id: 50, release: "stable", network: { mode: "vlan" }, controlPlanes: { count: 1 }, workers: {} };
    file("x", { "orrery:cluster": { ...small, ...cluster } });
    if (other) file("y", { "orrery:cluster": { ...small, id: 51, ...other } });
  }
  const plan = (existing?: Existing) => planCluster("x", readStackFiles(folder), existing);

  async function open({ live }: DecisionCase, existing: Existing, isFixed = false): Promise<Decision[]> {
    const planned = plan(existing);
    return [...(planned.decisions ?? []), ...((await live?.(planned, isFixed)) ?? [])];
  }

  async function deploy(): Promise<void> {
    const mocks = new SiteMocks({ folder });
    await runtime.setMocks(mocks, "orrery", "x");
    await program({ folder });
    await waitForRPCs();
    assert.ok(mocks.ofType("VmLegacy").length > 0 && mocks.ofType("Release").length > 0);
  }

  for (const each of decisionCases) {
    for (const choice of ["fix", "accept"] as const) {
      it(`deploys after the answer "${choice}" to ${each.risk}`, async () => {
        const planOf = (files: Files) => {
          write(files);
          return plan();
        };
        let existing = each.existing?.(planOf) ?? { deployed: deployedIn(StoredResources.none) };
        write(each);
        const decisions = await open(each, existing);
        assert.match(decisions.map(({ risk }) => risk).join("\n"), each.risk);
        assert.equal(decisions.length, 1, describeDecisions("x", decisions));
        const [{ fix, accept }] = decisions;

        if (choice === "fix" && typeof fix === "string") {
          assert.ok(each.byHand, `the case needs byHand: ${fix}`);
          write({ ...each, ...each.byHand });
          existing = each.byHand.existing ?? existing;
        } else {
          const printed = aboutStack({ name: "x", site: { folder } }, () => describeDecisions("x", decisions));
          answerDecisions(folder, printed, choice);
        }
        assert.equal(describeDecisions("x", await open(each, existing, choice === "fix")), "");

        const { config, shared, riskWarnings } = plan(existing);
        const overrides = overridesIn(config, undefined, shared).map(({ setting }) => setting);
        // Without the site's firewall, that of the machines overrides nothing.
        const expected = Object.keys(accept.set).filter(
          (path) => path !== "downstream.firewall" || shared.firewall.enabled,
        );
        assert.deepEqual([...new Set(overrides)], choice === "fix" ? [] : expected);
        for (const key of Object.keys(config.acceptRisks ?? {})) assert.ok(riskKindOf(key), `${key} is not listed`);
        assert.equal(riskWarnings, undefined);
        if (choice === "fix" || !each.needsState) await deploy();
      });
    }
  }

  it("has a case for each place in the source that opens a decision", () => {
    const opens = /(?<!function )\bunlessAccepted\(|\baccept: \{|, accept \}(?!\))/g;
    const sources = globSync(
      "{components,src/{addons,catalogue,cli,features,operations,program,proxmox,talos,util}}/**/*.ts",
      { cwd: projectFolder },
    );
    const missing = sources.flatMap((source) => {
      const text = readFileSync(join(projectFolder, source), "utf8");
      const places = /\bDecision\b|unlessAccepted|\bdecisions\b/.test(text) ? (text.match(opens)?.length ?? 0) : 0;
      const cases = decisionCases.filter((each) => each.source === source).length;
      return cases < places && !source.endsWith("accepted-risks.ts")
        ? `${source}: ${places} places, ${cases} cases`
        : [];
    });
    assert.deepEqual(missing, []);
    for (const { source } of decisionCases)
      assert.match(readFileSync(join(projectFolder, source), "utf8"), new RegExp(opens.source));
  });
});
