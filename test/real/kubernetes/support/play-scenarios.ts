/**
 * `play-scenarios.ts <lab|real> <folder>` plays the scenarios in the cluster of `KUBECONFIG`, and writes `results.json`.
 * All take their next step in the same `up`, each in its own namespace. The program has nothing of Orrery but the options
 * of its provider, so no guard is in the way.
 */
import { execFile } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { isDeepStrictEqual, promisify } from "node:util";
import { Provider } from "@pulumi/kubernetes/provider.js";
import { type EngineEvent, LocalWorkspace } from "@pulumi/pulumi/automation/index.js";
import type { ApiObject } from "./api.ts";
import { scenarios as all, type Hands, type Scenario } from "./scenarios.ts";

/** The lines of each step, by scenario. */
export type Results = Record<string, string[][]>;

const [place, folder = ""] = process.argv.slice(2);
const scenarios = all.filter(({ isOnlyReal }) => place === "real" || !isOnlyReal);
const results: Results = Object.fromEntries(scenarios.map(({ name }) => [name, []]));
/** Numbers of the automatic names, in the order in which they have appeared. */
const suffixes = new Map<string, string[]>();
let step = 0;

async function kubectl(...args: string[]): Promise<string> {
  return (await promisify(execFile)("kubectl", args, { maxBuffer: 1e8 })).stdout;
}

function handsIn(namespace: string): Hands {
  const run = (line: string) => kubectl(...line.split(" "), "--namespace", namespace);
  return {
    kubectl: run,
    async apply(object) {
      writeFileSync(join(folder, `${namespace}.json`), JSON.stringify(object));
      await run(`apply --filename ${join(folder, `${namespace}.json`)}`);
    },
    async reference(name) {
      const { uid } = JSON.parse(await run(`get configmaps ${name} --output json`)).metadata;
      return { apiVersion: "v1", kind: "ConfigMap", name, uid };
    },
  };
}

/** A scenario that has ended keeps the resources of its last step. */
async function program(): Promise<void> {
  const kubeconfig = readFileSync(process.env.KUBECONFIG ?? "", "utf8");
  const options = { upsertExistingObjects: true, enablePatchForce: true };
  const mutable = { enableSecretMutable: true, enableConfigMapMutable: true };
  const provider = new Provider("orrery", { kubeconfig, ...options, ...mutable });
  const plain = place === "real" ? new Provider("other", { kubeconfig, ...mutable }) : provider;
  for (const { name, steps, isOnlyReal } of scenarios) {
    const { resources } = steps[step] ?? steps.at(-1) ?? {};
    resources?.({ namespace: name, folder, options: { provider: isOnlyReal ? plain : provider } });
  }
}

/** Returns lines such as `update settings`, by scenario. The names of resources begin with that of their scenario. */
async function up(): Promise<Map<string, string[]>> {
  const operations = new Map(scenarios.map(({ name }) => [name, [] as string[]]));
  const onEvent = ({ resOutputsEvent, resOpFailedEvent }: EngineEvent): void => {
    const { op = "same", urn = "" } = (resOutputsEvent ?? resOpFailedEvent)?.metadata ?? {};
    const [scenario = "", ...words] = urn.replace(/.*::/, "").split("-");
    if (op === "same" || op === "replace") return;
    operations.get(scenario)?.push(`${op} ${words.join("-")}${resOpFailedEvent ? " fails" : ""}`);
  };
  await stack.up({ onEvent, continueOnError: true }).catch((error) => {
    if (![...operations.values()].flat().some((line) => line.endsWith(" fails"))) throw error;
  });
  // The order only means something among the operations of one resource.
  const resourceOf = (line: string): string => line.split(" ")[1] ?? "";
  for (const lines of operations.values()) lines.sort((a, b) => resourceOf(a).localeCompare(resourceOf(b)));
  return operations;
}

/** Returns a line for each object in a scenario's namespace. The lab only has digests of the values in Secrets. */
function describe({ name: namespace }: Scenario, objects: ApiObject[]): string[] {
  const own = objects.filter(
    ({ metadata }) => metadata.namespace === namespace && metadata.name !== "kube-root-ca.crt",
  );
  const lines = own.map(({ kind, metadata, data = {} }) => {
    const {
      name,
      labels = {},
      ownerReferences = [],
      deletionTimestamp,
    } = metadata as typeof metadata & { ownerReferences?: { name: string }[] };
    if (labels.owner === "helm") return `revision ${labels.version} of ${labels.name}: ${labels.status}`;
    const fields = Object.entries(data as object).map(([key, value]) => (kind === "Secret" ? key : `${key}=${value}`));
    const owners = ownerReferences.map((owner) => `owner:${owner.name}`);
    const marks = [...(labels.team ? [`team:${labels.team}`] : []), ...(deletionTimestamp ? ["terminating"] : [])];
    return [kind, name, ...fields.sort(), ...owners, ...marks].join(" ");
  });
  return lines.map(withoutChance).sort();
}

function withoutChance(line: string): string {
  return line.replace(/([\w-]+)-([\da-f]{8})\b/, (_, name, suffix) => {
    const seen = [...new Set([...(suffixes.get(name) ?? []), suffix])];
    suffixes.set(name, seen);
    return `${name}-<${seen.indexOf(suffix) + 1}>`;
  });
}

/** Controllers need time, so this polls until the cluster looks as the table says, or for a minute. */
async function observe(active: Scenario[], operations: Map<string, string[]>): Promise<string[][]> {
  for (let attempt = 1; ; attempt++) {
    const types = new Set(["configmaps", "secrets", ...active.flatMap(({ steps }) => steps[step]?.types ?? [])]);
    const { items } = JSON.parse(await kubectl("get", [...types].join(), "--all-namespaces", "--output", "json"));
    const found = active.map((each) => [...(operations.get(each.name) ?? []), ...describe(each, items)]);
    const expected = active.map(({ steps }) => steps[step]?.result);
    if (isDeepStrictEqual(found, expected) || attempt === 60) return found;
    await setTimeout(1000);
  }
}

mkdirSync(folder);
const stack = await LocalWorkspace.createStack(
  { projectName: "scenarios", stackName: "scenarios", program },
  { workDir: folder, envVars: { PULUMI_BACKEND_URL: `file://${folder}`, PULUMI_CONFIG_PASSPHRASE: "test" } },
);
const namespaces = scenarios.map(({ name }) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } }));
await handsIn("default").apply({ apiVersion: "v1", kind: "List", items: namespaces });
for (; scenarios.some(({ steps }) => steps[step]); step++) {
  const active = scenarios.filter(({ steps }) => steps[step]);
  for (const { name, steps } of active) await steps[step]?.byHand?.(handsIn(name));
  const found = await observe(active, await up());
  for (const [index, { name }] of active.entries()) results[name]?.push(found[index] ?? []);
}
writeFileSync(join(folder, "results.json"), JSON.stringify(results));
