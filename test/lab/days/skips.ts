/** Random events after a successful `up`, and the check that the Orrery CLI only skips stacks without changes. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { parse, stringify } from "yaml";
import type { Display } from "../../../src/cli/progress/display.ts";
import { stackEncrypter } from "../../../src/lab/vault/transit.ts";
import { silent, type TestSite } from "../support/site.ts";
import type { DaysCluster } from "./cluster.ts";

const skipping = { skipUpToDate: true };

/** Events by name. Commands that apply an edit revert it, so that only the state or `shared` has changed. */
const events = {
  "nothing happens": () => {},
  "the preview will leave out shared": () => {},
  "another variable is set": () => Object.assign(process.env, { EDITOR: "ed" }),
  "a variable of a provider is set": () => Object.assign(process.env, { PULUMI_K8S_DELETE_UNREACHABLE: "true" }),
  "a patch is added": (cluster) => cluster.edit({ set: "machine.patches", to: [{ machine: { env: { A: "1" } } }] }),
  "the shared file gets a tag": (cluster) => cluster.edit({ file: "shared", set: "tags.site", to: "north" }),
  "the release is edited": (cluster) => cluster.edit({ file: "shared", set: "releases.stable.cilium", to: "1.18.5" }),
  "another cluster is added": ({ site }) => {
    const config = { "orrery:cluster": { id: 103, release: "stable" } };
    writeFileSync(join(site.folder, "Pulumi.terra.yaml"), stringify({ config }));
  },
  "a secret is changed": ({ site }) => {
    // The lab only reads the secrets in its copy of the stack file.
    const copy = ".orrery/lab/work/Pulumi.luna.yaml";
    const secure = stackEncrypter(
      join(site.folder, ".orrery/lab"),
      parse(site.read(copy)).encryptedkey,
    )("new password");
    for (const file of [copy, "Pulumi.luna.yaml"]) {
      const content = parse(site.read(file));
      content.config["orrery:minioRootPassword"] = { secure };
      writeFileSync(join(site.folder, file), stringify(content));
    }
  },
  "the Orrery CLI deploys luna alone": ({ site }) => site.run("up luna --only", silent, skipping),
  "shared publishes another release": (cluster) =>
    reverted(cluster, () => {
      cluster.edit({ file: "shared", set: "releases.stable.cilium", to: "1.18.6" });
      return cluster.run({ run: "pulumi up", stack: "shared" });
    }),
  "pulumi deploys an edit": (cluster) =>
    reverted(cluster, () => {
      cluster.edit({ set: "owner", to: "storage" });
      return cluster.run({ run: "pulumi up" });
    }),
  "pulumi is killed while it deploys an edit": (cluster) =>
    reverted(cluster, () => {
      cluster.edit({ set: "owner", to: "network" });
      return cluster.run({ run: "pulumi up", killedAfter: 6 });
    }),
} satisfies Record<string, (cluster: DaysCluster) => unknown>;

export type Event = keyof typeof events;

export const eventSequences = fc.array(fc.constantFrom(...(Object.keys(events) as Event[])), {
  minLength: 1,
  maxLength: 3,
});

async function reverted(cluster: DaysCluster, work: () => Promise<unknown>): Promise<void> {
  const { files } = cluster;
  await work();
  cluster.files = files;
}

/**
 * Plays events, then previews with the Orrery CLI.
 * @returns the stacks that it skips, and those of them for which the engine finds changes or fails
 */
export async function playEvents(cluster: DaysCluster, sequence: Event[]) {
  cluster.restore();
  const { env } = process;
  process.env = { ...env };
  try {
    for (const event of sequence) await events[event](cluster);
    const only = sequence.includes("the preview will leave out shared") ? " --only" : "";
    const skipped = await skippedStacks(cluster.site, `preview luna${only}`);
    const engine = skipped.length > 0 ? (await cluster.site.run(`preview ${skipped.join(" ")}${only}`)).stacks : [];
    const wrong = engine.filter(({ stack, result }) => skipped.includes(stack) && result !== "unchanged");
    return { skipped, wrong: wrong.map(({ stack }) => stack) };
  } finally {
    process.env = env;
  }
}

async function skippedStacks(site: TestSite, line: string): Promise<string[]> {
  // The plan of a cluster that is not skipped would only cost time.
  const phase: Display["phase"] = (stack, name) => {
    if (stack === "luna" && name === "planning") throw new Error("not skipped");
  };
  const { stacks } = await site.run(line, { ...silent, phase }, skipping);
  return stacks.filter(({ upToDate }) => upToDate).map(({ stack }) => stack);
}
