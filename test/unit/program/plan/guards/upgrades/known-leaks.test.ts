import assert from "node:assert/strict";
import { newestDefaults } from "../../../../../../src/config/defaults.ts";
import { overridesIn } from "../../../../../../src/config/overrides.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { decisionsProblem } from "../../../../../../src/program/plan/guards/open-decisions.ts";
import {
  leakRisks,
  renderedLeakDecisions,
  waitsForVersions,
} from "../../../../../../src/program/plan/guards/upgrades/known-leaks.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { answerDecisions } from "../../../../../support/decisions.ts";
import { defaultsSite } from "../../../../../support/defaults-site.ts";

describe("a version with a known leak", () => {
  const site = defaultsSite();
  const storage = { openebs: { settings: { defaultClass: true } } };
  const addons = { ...storage, seaweedfs: true };
  const asked = (more = {}) =>
    decisionsProblem(
      "a",
      site.plan("a", { deployed: site.deployed.get("a") ?? deployedIn(StoredResources.none), ...more }),
    );
  beforeEach(() => {
    site.release({ defaults: "v1.4" });
    site.cluster("a", { addons });
  });

  it("is refused in a new and in a deployed cluster, with the pin that fixes it", () => {
    const refusal = [
      "a needs a decision before its next `up`:",
      "  1. image seaweedfs: version 4.18 allows the user of one bucket to read the other buckets",
      '    to fix it, set releases.stable.imageTags.seaweedfs to "4.55" in Pulumi.shared.yaml',
      "    to accept the risk, set under orrery:cluster in Pulumi.a.yaml:",
      "      acceptRisks:",
      "        CVE-2026-54917: true",
    ].join("\n");
    assert.equal(asked(), refusal);
    site.up("a");
    assert.equal(asked(), refusal);
    site.release({ defaults: "v1.4", imageTags: { seaweedfs: "4.55" } });
    assert.equal(asked(), "");
  });

  it("stops a commit only if that deploys it", () => {
    const plan = site.plan("a");
    const asks = (delivery: string) =>
      renderedLeakDecisions({ ...plan, addons: plan.addons.map((addon) => ({ ...addon, delivery })) }).length;
    assert.deepEqual([asks("direct"), asks("flux")], [0, 1]);
  });

  it("is described without a state", () => {
    assert.deepEqual(leakRisks(site.plan("a")), [
      "image seaweedfs: version 4.18 allows the user of one bucket to read the other buckets",
    ]);
  });

  it("can still change while the cluster waits for a release or for one chart", () => {
    const plan = site.plan("a");
    const waits = (facts: object, config = {}) =>
      waitsForVersions({ ...plan, facts: { ...plan.facts, ...facts }, config: { ...plan.config, ...config } });
    const release = { ...plan.facts.release, imageTags: { seaweedfs: "4.17" } };
    assert.equal(waits({}), false);
    assert.equal(waits({ release }, { after: "b" }), true);
    assert.equal(waits({ heldCharts: { openebs: "4.3.0" } }), true);
  });

  it("can be accepted, as an override", () => {
    answerDecisions(site.folder, asked(), "accept");
    assert.equal(asked(), "");
    assert.equal(overridesIn(site.plan("a").config)[0]?.setting, "acceptRisks.CVE-2026-54917");
  });

  it("includes a Sveltos that uninstalls charts", () => {
    site.cluster("a", { addons: { sveltos: true } });
    site.release({ defaults: "v1.4", charts: { sveltos: "1.13.0" } });
    assert.match(asked(), /can uninstall a chart.*\n.*set releases.stable.charts.sveltos to 1.14.0 in/);
    assert.match(asked(), / sveltos-uninstalls-charts: true/);
    site.release({ defaults: "v1.4", charts: { sveltos: "1.14.0" } });
    assert.equal(asked(), "");
  });

  it("includes a Longhorn that loses writes, which keeps its version until the stack file has the patch", () => {
    const askedWith = (release: object) => {
      site.release({ extensions: ["siderolabs/iscsi-tools", "siderolabs/util-linux-tools"], ...release });
      return asked();
    };
    site.cluster("a", { addons: { longhorn: true } });
    assert.match(
      askedWith({ defaults: "v2.0" }),
      /1.12.1 can lose .*\n.*charts.longhorn to 1.12.2 .*longhorn-loses-writes/s,
    );
    assert.equal(site.version("a", "longhorn"), "1.12.1");
    assert.match(askedWith({ defaults: "v2.0", charts: { longhorn: "1.13.0" } }), /charts.longhorn to 1.13.1 /);
    assert.match(askedWith({ defaults: "v2.0", charts: { longhorn: "1.10.2" } }), /first set .* newest patch of 1.11/);
    for (const kubernetes of ["1.33.13", "1.35.4"]) assert.equal(askedWith({ defaults: "v2.1", kubernetes }), "");
    askedWith({ defaults: "v2.0" });
    site.up("a");
    assert.equal(askedWith({ defaults: "v2.0", charts: { longhorn: "1.12.2" } }), "");
  });

  it("includes Grafana only in a cluster that runs it", () => {
    const askedWith = (monitoring: object) => {
      site.cluster("a", { addons: { ...storage, "kube-prometheus-stack": monitoring } });
      return asked();
    };
    site.release({ defaults: "v2.0" });
    assert.match(askedWith({}), / GHSA-w924-56xw-8jfv: true/);
    assert.equal(askedWith({ settings: { report: { url: "https://metrics.example.net/api/v1/write" } } }), "");
    assert.equal(askedWith({ values: { grafana: { enabled: false } } }), "");
  });

  it("does not stop a cluster that waits for its fix", () => {
    site.cluster("b", {});
    site.cluster("a", { addons, after: "b" });
    const published = { releases: site.plan("a").shared.releases, images: {} };
    assert.notEqual(asked({ published }), "");
    site.release({ defaults: "v1.4", imageTags: { seaweedfs: "4.55" } });
    assert.equal(asked({ published, isHeld: true }), "");
  });

  it("is not among the newest defaults, and a version without support only warns", () => {
    const others = { "istio-base": true, "cloudnative-pg": true, "cert-manager": true, zitadel: true };
    site.cluster("a", { addons: { ...addons, ...others }, domain: "a.example.net" });
    assert.deepEqual(
      asked()
        .match(/(?<=acceptRisks:\s+)[\w-]+/g)
        ?.sort(),
      ["CVE-2026-54917", "zitadel-instance-owner"],
    );
    site.release({ defaults: "v2.0" });
    assert.match(asked(), /v4.20.5 lets the owner of any organization .*\n.*imageTags.zitadel to "v4.23.2"/);
    site.release({ defaults: newestDefaults });
    assert.equal(asked(), "");
  });
});
