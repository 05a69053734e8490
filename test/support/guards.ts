/** Tests of guards. test/unit/guards/list.test.ts fails for a guard that has none. */
import assert from "node:assert/strict";
import { delimiter, isAbsolute, relative, resolve, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { getCallSites } from "node:util";
import * as pulumi from "@pulumi/pulumi";
// biome-ignore lint/correctness/noUnresolvedImports: missing from the type declarations
import { setStackResource } from "@pulumi/pulumi/runtime/state.js";
import { decisions, type GuardName } from "../../src/model/guards.ts";
import { messageOf } from "../../src/model/message.ts";
import type { Verdict } from "../../src/model/verdict.ts";
import { runMocked } from "./mocks.ts";
import { processOf, replaceTools } from "./processes.ts";

const root = resolve(import.meta.dirname, "../..");

/** Runs the code that asks a guard. It must throw or return a refusal. */
type Scenario = (isHarmful: boolean) => unknown;

/**
 * Adds three tests: the guard refuses the harmful variant of a scenario, it allows the other one, and the first test
 * fails if the guard is disabled.
 */
export function testGuard(name: GuardName, reason: RegExp, scenario: Scenario): void {
  it(`${name} refuses: ${reason.source}`, () => assertRefuses(name, reason, scenario));
  it(`${name} allows the harmless variant of: ${reason.source}`, () => assertAllows(name, scenario));
  it(`${name} is needed for: ${reason.source}`, () => assertNeeded(name, reason, scenario));
}

export async function assertRefuses(name: GuardName, reason: RegExp, scenario: Scenario): Promise<void> {
  const [verdicts, text] = await verdictsIn(name, () => harmfulResult(scenario));
  const isRefusal = (verdict: Verdict): boolean => verdict.kind === "refused" && reason.test(verdict.text);
  assert.ok(verdicts.some(isRefusal), `${name} has not refused: ${JSON.stringify(verdicts)} ${text}`);
  assert.match(text, reason, `the refusal of ${name} has not reached the caller`);
}

export async function assertAllows(name: GuardName, scenario: Scenario): Promise<void> {
  const [verdicts] = await verdictsIn(name, async () => scenario(false));
  assert.ok(verdicts.length > 0, `${name} has not run`);
  assert.deepEqual(
    verdicts.filter(({ kind }) => kind === "refused" || kind === "unknown"),
    [],
  );
}

/** Runs the harmful variant while each refusal of the guard turns into "allowed" before its caller sees it. */
export async function assertNeeded(name: GuardName, reason: RegExp, scenario: Scenario): Promise<void> {
  let switched = 0;
  const switchOff = ({ guard, verdict }): void => {
    if (guard !== name || verdict.kind !== "refused") return;
    for (const key of Object.keys(verdict)) delete verdict[key];
    verdict.kind = "allowed";
    switched++;
  };
  const text = await whileListening(switchOff, () => harmfulResult(scenario));
  assert.ok(switched > 0, `${name} has not refused: ${text}`);
  assert.doesNotMatch(text, reason, `the scenario is also refused without ${name}`);
}

function harmfulResult(scenario: Scenario): Promise<string> {
  const result = async () => JSON.stringify(await scenario(true)) ?? "";
  return result().catch(messageOf);
}

async function verdictsIn<T>(name: GuardName, work: () => Promise<T>): Promise<[Verdict[], T]> {
  const verdicts: Verdict[] = [];
  let isForged = false;
  const note = ({ guard, verdict }): void => {
    if (guard !== name) return;
    verdicts.push(verdict);
    isForged ||= isCalledByTest();
  };
  const result = await whileListening(note, work);
  assert.ok(!isForged, `a test has published the verdict of ${name} itself; call the code that runs it`);
  return [verdicts, result];
}

/** Returns whether the nearest caller of `decided` outside of `model` is a test. */
function isCalledByTest(): boolean {
  const files = getCallSites(30).map(({ scriptName }) => scriptName.replace(/^file:.*/, (url) => fileURLToPath(url)));
  const callers = files
    .filter((file) => file !== import.meta.filename && isAbsolute(file))
    .map((file) => relative(root, file));
  return callers.find((file) => !file.startsWith(`src${sep}model${sep}`))?.split(sep)[0] === "test";
}

async function whileListening<T>(listener: (decision) => void, work: () => Promise<T>): Promise<T> {
  decisions.subscribe(listener);
  try {
    return await work();
  } finally {
    decisions.unsubscribe(listener);
  }
}

/** Creates a hook in an update with mocks, and calls it for a step. */
export async function callHook(create: () => pulumi.ResourceHook, step: object = {}): Promise<void> {
  await runMocked(() => create().callback({ urn: "", name: "", type: "", ...step }));
}

/**
 * Runs an update with mocks, and then calls the hooks of its resources for an event, which the mocks never do.
 * @param program must call `watch` after it has added a transformation with hooks
 */
export async function withHooks(
  program: (watch: () => void) => unknown,
  event = "beforeCreate",
  step: object = {},
): Promise<void> {
  // The root resource keeps its transformations, so each update gets a new one.
  const root = pulumi.runtime.getStackResource();
  setStackResource(undefined);
  await runMocked(async () => {
    await pulumi.runtime.runInPulumiStack(async () => undefined);
    // If a hook throws, the root's outputs could otherwise reach the mocks of the next run, which don't know it.
    await pulumi.runtime.waitForRPCs();
    const resources = new Map<pulumi.Resource, pulumi.ResourceTransformationArgs>();
    const watch = (): void =>
      pulumi.runtime.registerStackTransformation((args) => void resources.set(args.resource, args));
    watch();
    await program(watch);
    for (const { type, name, props, opts } of resources.values()) {
      for (const hook of opts.hooks?.[event] ?? [])
        await hook.callback({ urn: "", type, name, newInputs: props, ...step });
    }
  }).finally(() => setStackResource(root));
}

/**
 * Simulates `talosctl` and `kubectl` for a suite. Each key of the result is a pattern for a command line. Its value is an
 * error, the items of a list, or an object. Other lists are empty, and other commands fail.
 */
export function toolReplies(): Map<RegExp, unknown> {
  const replies = new Map<RegExp, unknown>();
  let restore: () => void;
  let path: string | undefined;
  beforeEach(() => {
    replies.clear();
    // Operations check that both tools are installed. These files are never started.
    path = process.env.PATH;
    process.env.PATH = [resolve(root, "src/lab/bin"), path].join(delimiter);
    restore = replaceTools((program, args) => {
      const line = args.join(" ");
      const nothing = /--ignore-not-found|--output name/.test(line) ? "" : [];
      const usual = program.endsWith("kubectl")
        ? nothing
        : args.includes("kubeconfig")
          ? {}
          : new Error(`no reply to ${line}`);
      const [, reply = usual] = [...replies].find(([pattern]) => pattern.test(line)) ?? [];
      if (reply instanceof Error) return processOf({ code: 1, stdout: "", stderr: reply.message });
      const stdout =
        typeof reply === "string" ? reply : JSON.stringify(Array.isArray(reply) ? { items: reply } : reply);
      return processOf({ code: 0, stdout, stderr: "" });
    }, /(talosctl|kubectl)$/);
  });
  afterEach(() => {
    restore();
    process.env.PATH = path;
  });
  return replies;
}

/** Returns a client for Proxmox VE with replies or errors by the end of a path. Other lists are empty. */
export function apiWith(replies: Record<string, unknown> = {}) {
  const api = {
    hosts: ["pve"],
    of: () => api,
    call: async (_method: string, path: string) => {
      const reply = Object.entries(replies).find(([end]) => path.split("?")[0].endsWith(end))?.[1] ?? [];
      if (reply instanceof Error) throw reply;
      return reply;
    },
  };
  return api;
}
