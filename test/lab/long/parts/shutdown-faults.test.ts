import assert from "node:assert/strict";
import { shutDownFound } from "../../../../src/features/hosts/cli/power.ts";
import { inventoryFor } from "../../../../src/features/hosts/operations/hosted-cluster.ts";
import type { VmState } from "../../../../src/lab/proxmox/state.ts";
import { identityOf, setSmbios } from "../../../../src/lab/proxmox/vm-identity.ts";
import { messageOf } from "../../../../src/model/message.ts";
import { RequestError } from "../../../../src/model/request-error.ts";
import { ClusterLock } from "../../../../src/operations/guards/cluster-lock.ts";
import type { ProxmoxApi } from "../../../../src/proxmox/api.ts";
import { type HostsRig, openHostsRig } from "../../parts/talos/hosts-rig.ts";
import { nameOf, type Request, RequestLog } from "../../support/request-log.ts";

interface Scenario {
  /** Prepares the lab. It can return a function that cleans up. */
  arrange?: (rig: HostsRig) => Promise<(() => Promise<void>) | undefined>;
  /** Selects the requests to fail, so that no scenario repeats those of the first. @default all */
  only?: RegExp;
  /** Matches the errors of the run in which no request fails. */
  expected: RegExp;
  /** Asserts what must hold after every run. */
  check: (run: Run, rig: HostsRig) => void;
}

interface Run {
  sent: RequestLog;
  done: string[];
  errors: string;
  log: string;
}

const nodes = ["node11", "node21"];

/** Passes each request to Talos, Kubernetes and Proxmox VE to a function, which fails it by throwing. */
function intercept(rig: HostsRig, receive: (request: string) => void): void {
  const api = rig.vms.api as ProxmoxApi;
  const reply = api.reply.bind(api);
  api.reply = async (method, path, parameters) => {
    receive(`${method} ${path.replace(/UPID[^/]*/, "task")}`);
    return reply(method, path, parameters);
  };
  rig.lab.world.faults.before = async ({ provider, operation, subject }) =>
    receive(`${provider} ${operation} ${subject}`);
}

/** Shuts down a control plane node and a worker in a new lab. @param failing the request that fails @default none */
async function shutDown({ arrange, check }: Scenario, failing?: Request): Promise<Run> {
  const rig = await openHostsRig();
  const { hosted, vms, logged } = rig;
  hosted.cluster.nodes = hosted.cluster.nodes.filter(({ name }) => nodes.includes(name));
  hosted.progress = hosted.log;
  const cleanUp = await arrange?.(rig);
  const run: Run = { sent: new RequestLog(failing), done: [], errors: "", log: "" };
  intercept(rig, (request) => {
    if (run.sent.fails(request)) throw new RequestError("injected fault", { status: 500 });
  });
  try {
    const first = { inventory: await inventoryFor([hosted], vms) };
    const { done, failed } = await shutDownFound([hosted], vms, first, { timeoutSeconds: 60 }, hosted.log);
    Object.assign(run, { done, errors: failed.map(({ node, error }) => `${node}: ${error}`).join("\n") });
  } catch (error) {
    run.errors = messageOf(error);
  }
  run.log = logged.join("\n");
  try {
    for (const node of nodes) {
      const isOff = rig.machineOf(node).phase === "off";
      if (run.done.includes(node)) assert.ok(isOff || warns(run, `start (${node}|it) again`), `${node} still runs`);
      else assert.notEqual(run.errors, "", `${node} is not reported`);
    }
    check(run, rig);
  } catch (error) {
    assert.fail(
      `after failing ${failing ? nameOf(failing) : "nothing"}: ${messageOf(error)}\n${run.errors}\n${run.log}`,
    );
  } finally {
    await cleanUp?.();
    rig.close();
  }
  return run;
}

function warns({ log }: Run, pattern: string): boolean {
  return new RegExp(`^warning: .*${pattern}`, "m").test(log);
}

function addDownstreamMachine({ state, hosted }: HostsRig): VmState {
  const config = { name: "media-workers-a", tags: ["media", "orrery-template", "talos", "workers"] };
  hosted.management = { id: 102, hosts: [] };
  state.vms[102_501] = { vmId: 102_501, host: "pve03", status: "running", config, volumes: {} };
  return state.vms[102_501];
}

const scenarios: Record<string, Scenario> = {
  "marks and stops each VM, also one with high availability": {
    async arrange({ state }) {
      state.ha = { rules: {}, resources: { "vm:102021": { state: "started" } } };
      return undefined;
    },
    expected: /^$/,
    check(run, { state, vmOf }) {
      for (const node of run.done) {
        const isMarked = vmOf(node).config.tags.includes("orrery-shutdown");
        const isTold = run.log.includes(`cannot mark the VM of ${node}`) || warns(run, `${node}.*not marked`);
        assert.ok(isMarked || isTold, `${node} is not marked`);
      }
      const staysOff = state.ha?.resources["vm:102021"]?.state === "stopped";
      if (run.done.includes("node21")) assert.ok(staysOff || warns(run, "high availability"), "node21 starts again");
    },
  },
  "keeps the UUID of a VM": {
    async arrange({ hosted, vmOf }) {
      const vm = vmOf("node21");
      const place = { vmId: vm.vmId, host: vm.host };
      const claim = { name: "node21", ...place, record: { ...place, uuid: identityOf(vm).uuid } };
      Object.assign(hosted.cluster.nodes[1] ?? assert.fail(), { claim });
      setSmbios(vm, undefined);
      return undefined;
    },
    expected: /would lose its UUID/,
    check: (run, { machineOf }) =>
      assert.ok(machineOf("node21").phase !== "off" || warns(run, "node21.*UUID"), "the UUID is lost"),
  },
  "leaves the cluster to another run": {
    async arrange({ hosted }) {
      const lock = new ClusterLock({ cluster: hosted.cluster, command: "up" });
      await lock.hold();
      return () => lock.release();
    },
    only: /ctl /,
    expected: /another run is changing the nodes/,
    check: ({ done, log }) =>
      assert.ok(done.length === 0 || log.includes("continuing without the lock"), "the lock is ignored"),
  },
  "keeps a downstream machine running that the token cannot start": {
    async arrange(rig) {
      for (const { config } of Object.values(rig.state.vms)) config.poolId = "orrery";
      rig.state.tokenPool = "orrery";
      addDownstreamMachine(rig);
      return undefined;
    },
    only: /102501|kubectl get/,
    expected: /^media-workers-a: keeps running/,
    check(run) {
      const isStopped = run.log.includes("shutting down media-workers-a");
      assert.ok(!isStopped || warns(run, "`power-on` can start media-workers-a"), "the privilege is not checked");
    },
  },
  "reports a machine that is created meanwhile": {
    async arrange(rig) {
      const { log } = rig.hosted;
      rig.hosted.log = (line) => {
        if (line === "shutting down node11") addDownstreamMachine(rig);
        log(line);
      };
      return undefined;
    },
    only: /^GET \/(nodes #|cluster)/,
    expected: /^media-workers-a: was created meanwhile/,
    check: (run) => assert.ok(run.errors !== "" || warns(run, "created"), "the new machine is not reported"),
  },
};

describe("`shutdown`, if any one of its requests fails, stops, warns or still", () => {
  for (const [name, scenario] of Object.entries(scenarios)) {
    it(name, async () => {
      const { sent, errors } = await shutDown(scenario);
      assert.match(errors, scenario.expected);
      const selected = sent.requests.filter((request) => scenario.only?.test(nameOf(request)) ?? true);
      assert.notEqual(selected.length, 0);
      for (const request of selected) {
        assert.ok((await shutDown(scenario, request)).sent.hasFailed, `${nameOf(request)} was not sent again`);
      }
    });
  }
});
