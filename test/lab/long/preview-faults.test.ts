/**
 * Records the requests of a preview to Kubernetes, Talos and Proxmox VE, and repeats the preview with each of them
 * failing. The calls of Pulumi's providers are not included. A skipped check only shows if it finds something in the
 * good run, so `addHazards` decides which checks this test covers.
 */
import assert from "node:assert/strict";
import type { IncomingMessage, ServerResponse } from "node:http";
import { Server } from "node:net";
import { isDeepStrictEqual } from "node:util";
import type { StackOutcome } from "../../../src/cli/summary/outcome.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { hardwareSettings } from "../../../src/lab/proxmox/vm-config.ts";
import { World } from "../../../src/lab/world/world.ts";
import { byHand } from "../support/by-hand.ts";
import { twoNodeSite } from "../support/common-sites.ts";
import { commandOf, type Fault, nameOf, RequestLog } from "../support/request-log.ts";
import type { TestSite } from "../support/site.ts";
import { expecting } from "../support/unexpected-output.ts";

const injected = "injected fault";

/** Records the requests where the lab receives them, because the program runs in another process. */
function intercept(log: RequestLog): Disposable {
  const { enter } = World.prototype;
  const { emit } = Server.prototype;
  World.prototype.enter = async function (call) {
    if (call.args && log.fails(commandOf(call.provider, call.args))) throw new Error(injected);
    return enter.call(this, call);
  };
  Server.prototype.emit = function (this: Server, event: string, ...args: unknown[]) {
    const [request, response] = args as [IncomingMessage, ServerResponse];
    const path = event === "request" && /^\/api2\/json(.*)/.exec(request.url ?? "")?.[1];
    if (!path || !log.fails(`${request.method} ${path}`)) return Reflect.apply(emit, this, [event, ...args]);
    response.writeHead(500, injected).end(JSON.stringify({ data: null, message: injected }));
    return true;
  };
  return {
    [Symbol.dispose]() {
      World.prototype.enter = enter;
      Server.prototype.emit = emit;
    },
  };
}

/** Returns what a preview reports, sorted because the engine plans resources in parallel. */
function findingsOf({ result, changes, effects = [], refusals = [], warnings }: StackOutcome): string[] {
  return [result, ...changes, ...effects, ...refusals, ...warnings].map((each) => JSON.stringify(each)).sort();
}

async function preview(site: TestSite, fault?: Fault) {
  const log = new RequestLog(fault);
  using _ = intercept(log);
  const outcome = await site.run("preview luna --only");
  return { log, findings: findingsOf(outcome.stacks[0]), text: renderOutcome(outcome, site.folder) };
}

/** Adds what only the running systems reveal: a local volume, a strict disruption budget, and a pending VM change. */
async function addHazards(site: TestSite): Promise<void> {
  const [metadata, labels] = [{ name: "db", namespace: "default" }, { app: "db" }];
  const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: ["lunawk01"] }];
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
  await byHand(site, "luna", async ({ api, settle }) => {
    const add = (apiVersion: string, kind: string, spec: object) => api.apply({ apiVersion, kind, metadata, spec });
    const volume = { metadata: { name: "db" }, spec: { local: { path: "/var/db" }, nodeAffinity } };
    api.apply({ apiVersion: "v1", kind: "PersistentVolume", ...volume });
    add("v1", "PersistentVolumeClaim", { volumeName: "db" });
    add("apps/v1", "StatefulSet", { template: { metadata: { labels } } });
    add("policy/v1", "PodDisruptionBudget", { minAvailable: 1, selector: { matchLabels: labels } });
    await settle();
  });
  site.changeWorld(({ parts }) => {
    const vm = parts.proxmox.vms[102_011];
    vm.applied = { ...hardwareSettings(vm.config), cores: "1" };
  });
}

describe("a preview with one failing request", function () {
  this.timeout(900_000);
  const site = twoNodeSite();
  after(() => site.remove());

  it("reports the same plan, or names the failure", async () => {
    await site.deploy("luna");
    await addHazards(site);
    const controlPlanes = { count: 1, memoryMiB: 9000, patches: [{ machine: { env: { A: "b" } } }] };
    site.edit("luna", (config) => Object.assign(config, { controlPlanes, workers: {} }));

    const good = await preview(site);
    assert.match(good.text, /node lunacp01: machine\.env.*, with a reboot/);
    assert.match(good.text, /VM lunacp01: hardware, with a drain and a restart/);
    assert.match(good.text, /refused: `up` will not remove lunawk01: it has the only copy/);
    assert.match(good.text, /the disruption budget default\/db \(on lunawk01\) allows no eviction/);
    assert.match(good.text, /the VM of lunacp01 has pending changes \(cores\)/);
    const systems = new Set(good.log.requests.map(({ command }) => command.split(" ")[0]));
    assert.deepEqual(systems, new Set(["kubectl", "talosctl", "GET"]));

    const problems: string[] = [];
    for (const request of good.log.requests) {
      const { log, findings, text } = await expecting(/unknown: /, () => preview(site, request));
      const name = nameOf(request);
      if (!log.hasFailed) problems.push(`${name} was not sent`);
      else if (!text.includes(injected) && !isDeepStrictEqual(findings, good.findings))
        problems.push(`${name} changes the plan in silence:\n${text}`);
      if (/\d (updated|deleted)\b/.test(text)) problems.push(`${name} reports planned changes as made:\n${text}`);
    }
    assert.deepEqual(problems, []);
  });
});
