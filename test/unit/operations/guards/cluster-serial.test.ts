import {
  olderStateProblem,
  readLastDeployment,
  recordSerial,
} from "../../../../src/operations/guards/cluster-serial.ts";
import { toolReplies } from "../../../support/guards.ts";
import { table } from "../../../support/tables.ts";

describe("the serial in a cluster", () => {
  const replies = toolReplies();
  const access = { kubeconfig: "current-context: x" };
  const serial = Date.parse("2026-03-01T12:00:00.123Z");
  const lease = {
    metadata: { resourceVersion: "7" },
    spec: { holderIdentity: "laptop", renewTime: "2026-03-01T12:00:00.123000Z" },
  };

  table(
    "decides about a state:",
    async ([own, reply]) => {
      if (reply) replies.set(/get leases.* orrery-state /, reply);
      return olderStateProblem("x", own, await readLastDeployment(access));
    },
    [
      ["the current one passes", [serial, lease], undefined],
      ["a newer one passes, as after a restore of etcd or a killed run", [serial + 1, lease], undefined],
      [
        "an older one is refused, with the ways out",
        [serial - 1, lease],
        /^the state of stack x is an older copy: .* from laptop at 2026-03-01T12:00:00\.123Z; .*whoami.*recover --state-only.*backup x --accept-states/,
      ],
      ["so is one from before the first serial", [0, lease], /older copy/],
      ["the rest of a destroy passes, which has deleted its serial", [undefined, lease], undefined],
      ["any passes before the first record", [0], undefined],
      ["any passes while Kubernetes is down", [0, new Error("connection refused")], undefined],
    ],
  );

  table(
    "is recorded:",
    async ([own, reply]) => {
      if (reply) replies.set(/get leases/, reply);
      for (const verb of ["create", "patch"]) replies.set(new RegExp(` ${verb} `), new Error(`${verb} was sent`));
      const result = await recordSerial(access, own);
      return result.isKnown ? "no write" : result.reason;
    },
    [
      ["for the first time", [serial], /create was sent/],
      ["over a lower one", [serial + 1, lease], /patch was sent/],
      ["not again", [serial, lease], "no write"],
      ["never over a higher one", [serial - 1, lease], "no write"],
    ],
  );
});
