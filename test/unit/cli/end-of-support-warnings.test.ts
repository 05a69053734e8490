import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { dirname, join } from "node:path";
import { supportWarnings } from "../../../src/cli/cluster-state/end-of-support-warnings.ts";
import { knownFaults } from "../../../src/cli/cluster-state/vulnerabilities.ts";
import { defaultsRows } from "../../../src/cli/outdated/newer-defaults.ts";
import type { Survey } from "../../../src/cli/outdated/survey.ts";
import { kubernetesRange, supportedTalos } from "../../../src/config/compatibility.ts";
import { endOfSupport } from "../../../src/config/end-of-support.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { defaultsSite } from "../../support/defaults-site.ts";

describe("warnings about the end of support", () => {
  const site = defaultsSite();
  const on = (date: string) => Object.assign(process.env, { ORRERY_TEST_DATE: date });
  afterEach(() => delete process.env.ORRERY_TEST_DATE);
  const current = { talos: "v1.15.0", kubernetes: "1.35.12" };
  const ended = "Talos 1.14: its community support ended on 2026-12-23";
  const ending = "Kubernetes 1.35: its support ends on 2027-02-28; upgrade to 1.36: docs/upgrade.md";

  it("begin 60 days before the last day, and change after it", () => {
    const at = (date: string) => on(date) && supportWarnings(current, []);
    assert.deepEqual(["2026-12-29", "2026-12-30", "2027-02-28", "2027-03-01"].map(at), [
      [],
      [ending],
      [ending],
      [ending.replace("ends", "ended")],
    ]);
  });

  it("name the downstream clusters, and a version that their Talos supports", () => {
    on("2027-01-03");
    const old = { talos: "v1.12", kubernetes: "v1.33.4" };
    const downstream = Object.entries({ media: old, dev: old, shop: { talos: "v1.15", kubernetes: "1.36.8" } });
    assert.deepEqual(supportWarnings(undefined, downstream), [
      "Talos 1.12 in media, dev: its community support ended on 2026-04-27; upgrade to 1.15: docs/upgrade.md",
      "Kubernetes 1.33 in media, dev: its support ended on 2026-06-28; upgrade to 1.35, the newest that Talos 1.12 supports, then upgrade Talos: docs/upgrade.md",
    ]);
  });

  it("advise a Talos version that Orrery supports, with a Kubernetes version that runs on it", () => {
    on("2027-01-03");
    assert.deepEqual(
      ["1.33.13", "1.32.13"].map((kubernetes) => supportWarnings({ talos: "v1.14.9", kubernetes }, [])[0]),
      [
        `${ended}; upgrade to 1.15: docs/upgrade.md`,
        `${ended}; upgrade to 1.15, with Kubernetes 1.33 or newer: docs/upgrade.md`,
      ],
    );
    assert.equal(endOfSupport("Talos", supportedTalos.at(-1) ?? ""), undefined);
  });

  it("recommend a Kubernetes version for each Talos version", () => {
    on("2027-01-03");
    const clusters = { a: "v1.11.5", b: "v1.12.0", c: "v1.13.9", d: "v1.14.1" };
    const downstream = Object.entries(clusters).map(
      ([name, talos]) => [name, { talos, kubernetes: "1.34.1" }] as const,
    );
    assert.deepEqual(supportWarnings(undefined, downstream).slice(4), [
      "Kubernetes 1.34 in a: its support ended on 2026-10-27; upgrade Talos first, because Talos 1.11 supports no newer version: docs/upgrade.md",
      "Kubernetes 1.34 in b: its support ended on 2026-10-27; upgrade to 1.35, the newest that Talos 1.12 supports, then upgrade Talos: docs/upgrade.md",
      "Kubernetes 1.34 in c, d: its support ended on 2026-10-27; upgrade to 1.36: docs/upgrade.md",
    ]);
  });

  it("do not apply to the shipped clusters and examples, unless they keep an older version on purpose", () => {
    on("2027-01-04");
    // `npm start` needs a Talos version whose `talosctl` can be built without GitHub.
    const isAvoidable = (warning: string) => !warning.startsWith("Talos 1.14:");
    const files = globSync("{.,examples/*}/Pulumi.shared.yaml", { cwd: projectFolder });
    const warned = files.flatMap((file) =>
      Object.entries(readStackFiles(join(projectFolder, dirname(file))).shared.releases).flatMap(([name, release]) =>
        supportWarnings(release, []).some(isAvoidable) ? `${dirname(file)} ${name}` : [],
      ),
    );
    assert.deepEqual(warned.sort(), [
      // A pull must not replace the machines of a clone.
      ". downstream",
      "examples/fleet downstream",
      // Its extensions are built for this Talos version.
      "examples/frr stable",
      // The last version of the NGINX ingress supports no newer Kubernetes.
      "examples/sveltos-flux stable",
    ]);
  });

  it("do not guess a date", () => {
    on("2040-01-01");
    assert.deepEqual(supportWarnings({ talos: "v1.99.0", kubernetes: "1.99.0" }, []), []);
  });

  it("do not depend on the calendar in other tests", () => {
    assert.deepEqual(supportWarnings({ talos: "v1.11.0", kubernetes: "1.29.0" }, []), []);
  });

  it("have a date for each supported version, except for the newest Talos", () => {
    for (const talos of supportedTalos.slice(0, -1)) assert.ok(endOfSupport("Talos", talos), talos);
    const minors = Array.from({ length: 99 }, (_, index) => `1.${index}`);
    for (const minor of minors.filter((each) => supportedTalos.some((talos) => kubernetesRange(talos)?.holds(each))))
      assert.ok(endOfSupport("Kubernetes", minor), minor);
  });

  it("follow the stack files in `outdated`, and what is deployed in `status`", () => {
    on("2027-01-03");
    const ofSupport = (warnings: string[] = []) => warnings.filter((text) => /^(Talos|Kubernetes) /.test(text));
    const both = () => {
      const files = readStackFiles(site.folder);
      const survey = { files, stacks: ["a"], deployed: site.deployed, unreadable: new Map(), programs: [] };
      const [row] = defaultsRows(survey as unknown as Survey);
      const deployed = site.deployed.get("a") ?? assert.fail();
      return [row?.warnings, knownFaults("a", site.plan("a"), files, deployed)].map(ofSupport);
    };
    site.cluster("a", {});
    site.up("a");
    const warnings = [`${ended}; upgrade to 1.15: docs/upgrade.md`, ending];
    assert.deepEqual(both(), [warnings, warnings]);
    site.release({ talos: "v1.15.0", kubernetes: "1.36.8" });
    assert.deepEqual(both(), [[], warnings]);
    site.up("a");
    assert.deepEqual(both(), [[], []]);
  });
});
