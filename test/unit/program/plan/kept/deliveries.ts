/** Deploys stack files one after the other with each delivery, so that a plan sees what the previous one has left. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { StackFiles } from "../../../../../src/config/index.ts";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { keptWarningsOf } from "../../../../../src/features/gitops/cli/render/kept-warnings.ts";
import { renderStack } from "../../../../../src/features/gitops/cli/render/render-stack.ts";
import { noLongerRendered } from "../../../../../src/features/gitops/cli/render/write.ts";
import { addonProfiles, sveltosAddons } from "../../../../../src/features/gitops/delivery/sveltos.ts";
import type { KubernetesObject } from "../../../../../src/model/facts.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

/** Returns what is delivered after a stack file, as text, and the warnings about what it keeps. */
export type Deploy = (cluster: object, release?: object) => { text: string; warnings: string[] };

function filesOf(cluster: object, release: object = {}): StackFiles {
  const stable = {
    talos: "v1.14.1",
    kubernetes: "1.34.3",
    cilium: "1.19.11",
    image: { source: "factory" },
    ...release,
  };
  return { shared: testShared({ releases: { stable } }), clusters: { sol: testCluster({ ...cluster }) } };
}

/** Keeps the objects and Helm releases that `up` would store. */
export function byPulumi(): Deploy {
  let stored: Partial<KubernetesObject>[] = [];
  return (cluster, release) => {
    const { addons, facts, downstream } = planCluster("sol", filesOf(cluster, release), { delivered: () => stored });
    const direct = addons.filter(({ delivery }) => delivery === "direct");
    stored = [
      ...direct.flatMap(({ name, version, values, objects }) => [{ name, version, values }, ...objects]),
      ...[...addonProfiles(sveltosAddons(addons), facts).values()].flat(),
      ...(downstream ? repositoryObjects(downstream) : []),
    ];
    return { text: JSON.stringify(stored), warnings: keptWarningsOf(addons, downstream?.addons) };
  };
}

/** Runs `render` into one folder. Call it inside a suite. */
export function byGit(): () => Deploy {
  const folders: string[] = [];
  after(() => folders.map((folder) => rmSync(folder, { recursive: true })));
  return () => {
    const to = mkdtempSync(join(tmpdir(), "orrery-kept-"));
    folders.push(to);
    return (cluster, release) => {
      const request = { verb: "render", stack: "sol", to, json: false, files: filesOf(cluster, release) } as const;
      const { warnings = [] } = renderStack(request, to);
      const files = noLongerRendered(to, { folders: ["."], charts: "", files: {} });
      return {
        text: Object.values(files).join(""),
        warnings: warnings.filter((text) => /^add-on \S+: .*\b(keeps?|takes) /.test(text)),
      };
    };
  };
}
