import assert from "node:assert/strict";
// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import semver from "semver";
import { advisories, faultsOf, fixOf } from "../../../../src/addons/versions/advisories.ts";
import { knownFaults } from "../../../../src/cli/cluster-state/vulnerabilities.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { advisoryWarnings } from "../../../../src/program/charts/advisory-warnings.ts";
import { storedCharts } from "../../../../src/program/charts/stored-charts.ts";
import { chartStepProblems } from "../../../../src/program/guards/charts/chart-steps.ts";
import { defaultsSite } from "../../../support/defaults-site.ts";
import { followEdit } from "../../../support/follow-edit.ts";

describe("warnings about security faults", () => {
  const site = defaultsSite();
  const storage = { openebs: { settings: { defaultClass: true } } };
  const about = (name: string, warnings: string[]) => warnings.filter((text) => text.includes(` ${name}: `));
  const warnings = (name: string, known = advisories) => about(name, advisoryWarnings(site.plan("a"), known));
  const running = (name: string, seen?: object) =>
    about(name, knownFaults("a", site.plan("a"), readStackFiles(site.folder), site.deployed.get("a"), seen));

  it("recommend a later version that has no known fault", () => {
    const subjectOf = ({ chart, image, inImage }) => ((inImage ?? image) ? `image ${inImage ?? image}` : chart);
    for (const each of advisories) {
      const same = advisories.filter((other) => !other.inImage && subjectOf(other) === subjectOf(each));
      assert.ok(each.inImage || semver.gtr(semver.coerce(each.fix), each.versions), `${each.fix} ${each.versions}`);
      assert.deepEqual(faultsOf(same, fixOf(same, each.fix)), []);
    }
  });

  for (const name of ["envoy-gateway", "external-secrets", "istio-base", "seaweedfs", "zitadel"]) {
    it(`name the one line that fixes ${name}, and changes nothing else`, () => {
      const enabled = ["envoy-gateway", "external-secrets", "istio-base", "seaweedfs", "zitadel", "rook-ceph"];
      const addons = [...enabled, "cloudnative-pg", "cert-manager"].map((each) => [each, true]);
      site.cluster("a", { domain: "example.net", addons: { ...storage, ...Object.fromEntries(addons) } });
      site.up("a");
      const others = () => site.plan("a").addons.filter((each) => each.name !== name);
      const [before, [warning, ...more]] = [others(), warnings(name)];
      assert.deepEqual([more, running(name)], [[], [warning]]);
      followEdit(site.folder, warning);
      assert.deepEqual([warnings(name), JSON.stringify(others())], [[], JSON.stringify(before)]);
      const stored = storedCharts(site.deployed.get("a"));
      assert.deepEqual(
        chartStepProblems(
          "a",
          site.plan("a"),
          (chart) => [stored(chart)],
          () => [],
        ),
        [],
      );
      assert.match(String(running(name)), /the stack files have its fix, which is not deployed yet$/);
      site.up("a");
      assert.deepEqual(running(name), []);
    });
  }

  it("stay in a cluster that waits for newer defaults", () => {
    site.cluster("a", { addons: { ...storage, seaweedfs: true } });
    site.up("a");
    site.release({ defaults: "v1.5" });
    assert.match(String(running("seaweedfs")), /version 4.18 .* not deployed yet$/);
  });

  it("stay while the cluster or Git is behind the state, also for one chart of a group", () => {
    site.cluster("a", { addons: { ...storage, seaweedfs: true, "istio-base": true, istiod: true } });
    const inGit = site.plan("a").addons.flatMap(({ objects }) => objects);
    site.release({ defaults: "v2.1" });
    site.up("a");
    assert.deepEqual([running("seaweedfs"), running("istio-base")], [[], []]);
    assert.match(String(running("seaweedfs", { inGit })), /version 4.18 .* not deployed yet$/);
    assert.match(
      String(running("istio-base", { addons: [{ name: "istiod", version: "1.29.10" }] })),
      /version 1.29.10/,
    );
  });

  it("name the tag in the values if the image comes from a mirror", () => {
    const addons = (values: object) => ({
      ...storage,
      "cloudnative-pg": true,
      "cert-manager": true,
      zitadel: { values },
    });
    site.cluster("a", {
      domain: "example.net",
      addons: addons({ image: { repository: "mirror.example.net/zitadel" } }),
    });
    const [, tag] = /set addons.zitadel.values.image.tag and addons.zitadel.values.login.image.tag to "(.*)"$/.exec(
      String(warnings("zitadel")),
    );
    const values = { image: { repository: "mirror.example.net/zitadel", tag }, login: { image: { tag } } };
    site.cluster("a", { domain: "example.net", addons: addons(values) });
    assert.deepEqual(warnings("zitadel"), []);
  });

  it("join the faults of a version, and skip a fix that has a later fault", () => {
    const known = [
      { chart: "istio-base", versions: "<1.30", fix: "1.30.1", text: "has a fault" },
      { chart: "istio-base", versions: "<1.30", fix: "1.30.0", text: "has no support" },
      { chart: "istio-base", versions: "1.30.0 - 1.30.2", fix: "1.30.3", text: "has another" },
    ];
    site.cluster("a", { addons: { "istio-base": true, istiod: { chart: { version: "1.29.3" } } } });
    assert.deepEqual(advisoryWarnings(site.plan("a"), known), [
      "add-on istio-base: version 1.29.3 has a fault, and has no support; to fix it, set addons.istiod.chart.version to 1.30.3",
    ]);
  });

  it("name what must come first if the line alone would be refused", () => {
    site.cluster("a", { addons: { "rook-ceph": true, "istio-base": true, flux: true } });
    site.release({ kubernetes: "1.32.9", charts: { "istio-base": "1.28.1" } });
    assert.match(String(warnings("rook-ceph")), /needs the defaults v1.5; to get them, run `.*--update defaults/);
    assert.match(
      String(warnings("istio-base")),
      /first set releases.stable.charts.istio-base to the newest patch of 1.29/,
    );
    assert.match(String(warnings("flux")), /needs Kubernetes 1.33, so upgrade that first$/);
    site.release({ defaults: "v1.5", charts: { "rook-ceph": "v1.19.10" } });
    assert.match(String(warnings("rook-ceph")), /to fix it, set releases.stable.charts.rook-ceph to v1.20/);
  });

  it("read a tag with a digest, and guess no other digest", () => {
    site.cluster("a", { addons: { ...storage, seaweedfs: true } });
    site.release({ imageTags: { seaweedfs: `4.18@sha256:${"1".repeat(64)}` } });
    assert.match(String(warnings("seaweedfs")), /version 4.18 allows .* to "4\.\d+@<its digest>" in/);
  });
});
