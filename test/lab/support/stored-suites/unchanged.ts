/** An update from version 1.4 or later changes no version, reboots no node and replaces no machine. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { StackOutcome } from "../../../../src/cli/summary/outcome.ts";
import { leavesOf } from "../../../../src/config/leaf-values.ts";
import { renderStaged } from "../../../../src/features/gitops/cli/render/render-stack.ts";
import { fixes } from "../../../../src/program/fixes/fixes.ts";
import { runCommand } from "../command-line.ts";
import { pulumiCli } from "../pulumi-cli.ts";
import type { TestSite } from "../site.ts";
import { storedSite } from "../stored-site.ts";
import { reviewedChanges } from "./reviewed-changes.ts";

/** Checks the five sites of a release. */
export function describeUnchanged(commit: string): void {
  describeSite(commit, { isFull: true });
  describeSite(`${commit}-catalogue`);
  for (const delivery of ["argocd", "flux", "sveltos"]) describeSite(`${commit}-${delivery}`, { hasGit: true });
}

/** Returns the changes of a run that no fix with a shown reason explains. */
export function unreviewed({ changes, git, fixes: shown = [] }: StackOutcome): string[] {
  const patterns = Object.entries(reviewedChanges)
    .flatMap(([name, globs]) => (shown.includes((fixes[name] ?? assert.fail(`${name} is no fix`)).text) ? globs : []))
    .map((glob) => new RegExp(`^${glob.replaceAll(".", "\\.").replaceAll("*", ".*")}$`));
  return [
    ...changes.map(({ operation, urn, properties }) =>
      [`${operation} ${urn.split("::").at(-1)}`, properties.join(", ")].filter(Boolean).join(": "),
    ),
    ...(git?.pushed ?? []).flatMap(({ files }) => files.map((file) => `file ${file}`)),
  ].filter((change) => !patterns.some((pattern) => pattern.test(change)));
}

/** Returns the images and chart versions that the objects of all clusters name. */
function versionsIn(site: TestSite): Set<string> {
  const objects = Object.values(site.world().parts.kubernetes?.clusters ?? {}).flatMap((each) =>
    Object.values(each.objects),
  );
  const isVersion = /^(image|imageName|package|tag|version|chartVersion|targetRevision)$/;
  return new Set(
    objects.flatMap(({ kind, metadata, spec }) =>
      // These come and go.
      ["Pod", "Job", "ReplicaSet"].includes(kind)
        ? []
        : leavesOf(spec).flatMap(({ path, leaf }) =>
            isVersion.test(String(path.at(-1))) ? `${kind} ${metadata.namespace}/${metadata.name} ${leaf}` : [],
          ),
    ),
  );
}

function describeSite(name: string, { isFull = false, hasGit = false } = {}): void {
  describe(`the site ${name}`, () => {
    const { site, records, interrupted } = storedSite(name);
    const charts = () => {
      const { resources } = JSON.parse(site.read(".orrery/lab/state/.pulumi/stacks/orrery/sol.json")).checkpoint.latest;
      const { addons, release, clusterApiProviders } = resources.find(
        ({ type }) => type === "pulumi:pulumi:Stack",
      ).outputs;
      const { talos, kubernetes, cilium } = release;
      return [
        talos,
        kubernetes,
        cilium,
        clusterApiProviders,
        addons.map(({ name, version }) => `${name} ${version}`).sort(),
      ];
    };

    it("only gets reviewed fixes from `up`, and keeps its versions, nodes and machines", async () => {
      const before = { charts: charts(), versions: versionsIn(site) };
      // The sites have nearly the same stack `shared`, so one run of it is enough.
      const stacks = await site.succeed(`up sol${isFull ? "" : " --only"}${hasGit ? " --push" : ""}`);
      await site.pass(1800);
      assert.deepEqual(Object.values(stacks).flatMap(unreviewed), []);
      assert.deepEqual(charts(), before.charts);
      assert.deepEqual([...before.versions.difference(versionsIn(site))], []);
      assert.deepEqual([interrupted(), stacks.sol?.effects], [[], undefined]);
    });

    it("has no drift afterwards", () => runCommand(site, 0, "drift", "sol"));

    if (hasGit) {
      it("renders the files that Git then has", async () => {
        const clone = join(site.folder, "clone");
        const git = (...args: string[]) => execFileSync("git", args, { cwd: site.folder, encoding: "utf8" });
        git("clone", "--quiet", ".orrery/lab/repositories/git.example.net/platform/clusters.git", clone);
        assert.match(git("-C", clone, "ls-files"), /reloader/);
        await runCommand(site, 0, "render", "sol", "--to", clone);
        assert.equal(git("-C", clone, "status", "--short") + git("-C", clone, "diff"), "");
        // A job that only renders has no state.
        const request = { verb: "render", stack: "sol", to: clone, json: false, lab: true } as const;
        const { added, changed, removed } = await renderStaged(request, site.folder);
        assert.deepEqual([...added, ...changed, ...removed], []);
      });
    }

    if (isFull) {
      it("then has an empty preview with plain Pulumi", async () => {
        for (const stack of ["shared", "sol"]) {
          const { code, output } = await pulumiCli(site, ["preview", "--stack", stack, "--expect-no-changes"]);
          assert.equal(code, 0, output);
          assert.doesNotMatch(output, /fix: /);
        }
      });

      it("then gets no change and no Helm revision from `up --refresh`", async () => {
        const earlier = [records("helm.upgrade"), records("kubernetes.delete")];
        const {
          changes,
          effects = [],
          verdicts = [],
        } = (await site.succeed("up sol --only --refresh")).sol ?? assert.fail();
        assert.deepEqual([...changes, ...effects, ...verdicts, ...interrupted()], []);
        assert.deepEqual([records("helm.upgrade"), records("kubernetes.delete")], earlier);
      });
    }
  });
}
