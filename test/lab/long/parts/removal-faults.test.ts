/** Records the requests of a node's removal, and repeats the removal with each of them failing. */
import assert from "node:assert/strict";
import childProcess from "node:child_process";
import { observe } from "../../../../src/model/observation.ts";
import { Removal } from "../../../../src/operations/nodes/removal.ts";
import { processOf, replaceTools } from "../../../support/processes.ts";
import { address } from "../../parts/talos/helpers.ts";
import { openRig, type Rig } from "../../parts/talos/operations-rig.ts";
import { commandOf, type Fault, RequestLog } from "../../support/request-log.ts";

interface Scenario {
  suffix: number;
  /** Makes the removal unsafe. @default it is safe */
  hazard?: (rig: Rig) => void;
  /** Whether the hazard only appears during the drain. @default false */
  isLate?: boolean;
}

const stepPattern = /\b(cordon|uncordon|drain|kubelet restart|etcd (?:leave|remove-member)|delete node|reset)\b/;
const finalSteps = ["leave etcd", "delete node", "reset"];
/** Warnings with which a removal can skip a step. These steps protect neither data nor the quorum. */
const excuses: Record<string, RegExp> = { "kubelet restart": /cannot hand over the VIP/, reset: /but not reset/ };

async function remove({ suffix, hazard, isLate }: Scenario, fault?: Fault) {
  const rig = await openRig("v1.13.9", [11, 12, 13, 21]);
  const name = `node${suffix}`;
  const log = new RequestLog(fault);
  const steps: string[] = [];
  const { spawn } = childProcess;
  const restore = replaceTools((program, args, options) => {
    const command = commandOf(program, args);
    if (log.fails(command)) return processOf({ code: 1, stdout: "", stderr: "injected fault" });
    const step = stepPattern.exec(command)?.[1]?.replace(/^etcd .*/, "leave etcd");
    if (step && !steps.includes(step)) steps.push(step);
    if (step === "drain" && isLate) hazard?.(rig);
    return spawn(program, args, options);
  });
  try {
    if (!isLate) hazard?.(rig);
    const cluster = { ...rig.options.cluster, nodes: rig.options.cluster.nodes.filter((node) => node.name !== name) };
    const removal = new Removal({ ...rig.options, cluster, healthTimeoutSeconds: 15 });
    const result = await observe(() => removal.leave({ name, address: address(suffix), keepsRunning: true }));
    const hasKeptQuorum = rig.lab.records("etcd.quorum").every(({ details }) => details?.quorum);
    const error = result.isKnown ? undefined : result.reason;
    return { log, steps, error, warnings: rig.logged, hasKeptQuorum };
  } finally {
    restore();
    rig.close();
  }
}

type Run = Awaited<ReturnType<typeof remove>>;

/** Returns what `problemOf` finds in the runs with a fault. */
async function problemsOf(scenario: Scenario, good: Run, problemOf: (run: Run) => string | false): Promise<string[]> {
  const problems: string[] = [];
  for (const request of good.log.requests) {
    for (const lasts of [false, true]) {
      const run = await remove(scenario, { ...request, lasts });
      const problem =
        (!run.log.hasFailed && "was not sent") || (!run.hasKeptQuorum && "lost the quorum") || problemOf(run);
      if (problem) problems.push(`${request.command} (${lasts ? "from" : "at"} ${request.time}): ${problem}`);
      // A lasting fault makes no difference if the command is not sent again.
      if (!run.log.repeats(request)) break;
    }
  }
  return problems;
}

function onlyCopyOn(node: string): (rig: Rig) => void {
  const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }];
  const spec = {
    local: { path: "/var/db" },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
  };
  const object = { apiVersion: "v1", metadata: { name: "db" } };
  return (rig) => {
    rig.kubernetes().create({ ...object, kind: "PersistentVolume", spec });
    rig.kubernetes().create({ ...object, kind: "PersistentVolumeClaim", spec: { volumeName: "db" } });
  };
}

const stopOther = (rig: Rig): void => void rig.lab.talos.api.machines.powerOff(rig.machineOf("node13").hardware.key);

describe("a node's removal with one failing request", function () {
  this.timeout(300_000);

  for (const [what, suffix, expected] of [
    ["a worker", 21, ["cordon", "drain", "delete node", "reset"]],
    ["the holder of the VIP", 11, ["cordon", "drain", "kubelet restart", ...finalSteps]],
  ] as const) {
    it(`stops, warns, or takes every step for ${what}`, async () => {
      const good = await remove({ suffix });
      assert.deepEqual([good.error, good.warnings, good.steps], [undefined, [], expected]);
      const problems = await problemsOf({ suffix }, good, ({ error, warnings, steps }) => {
        const taken = steps.filter((step) => step !== "uncordon");
        const due = expected.filter((step) => taken.includes(step) || !excuses[step]?.test(warnings.join()));
        return taken.join() !== (error ? due.slice(0, taken.length) : due).join() && `took only ${taken.join(", ")}`;
      });
      assert.deepEqual(problems, []);
    });
  }

  for (const [what, suffix, hazard, refusal] of [
    ["the only copy of a volume", 21, onlyCopyOn("node21"), /only copy/],
    ["a member that etcd needs", 12, stopOther, /needs 2 healthy/],
  ] as const) {
    for (const isLate of [false, true]) {
      it(`keeps a node that has ${what} ${isLate ? "after" : "before"} its drain`, async () => {
        const scenario = { suffix, hazard, isLate };
        const good = await remove(scenario);
        assert.match(good.error ?? "", refusal);
        const forbidden = isLate ? finalSteps : ["cordon", ...finalSteps];
        const problems = await problemsOf(scenario, good, ({ error = "", steps }) => {
          if (!error || steps.some((step) => forbidden.includes(step))) return `took ${steps.join(", ")}`;
          const isCordoned = steps.includes("cordon") && !steps.includes("uncordon");
          return isCordoned && !error.includes("is still cordoned") && "left the node cordoned in silence";
        });
        assert.deepEqual(problems, []);
      });
    }
  }
});
