import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { quorumHook } from "../../../../src/addons/delivery/stateful-sets.ts";
import { fakeKubectl } from "../../../support/kubectl.ts";
import { resolved, runMocked } from "../../../support/mocks.ts";
import { planned, storage } from "../../catalogue/planned.ts";

describe("servers of OpenBAO", () => {
  const kubectl = fakeKubectl();

  async function change(before: number, after: number, live?: number | Error, preview = false): Promise<void> {
    kubectl.respond = () => {
      if (live instanceof Error) return live;
      return live === undefined ? "" : JSON.stringify({ spec: { replicas: live } });
    };
    const create = async () => {
      const kubeconfig = pulumi.secret("kubeconfig");
      const hook = quorumHook("sol-quorum", kubeconfig);
      await resolved(kubeconfig);
      return hook;
    };
    const { result } = await runMocked(create, {}, "sol", {}, preview);
    const release = (replicas: number) => {
      const { values } = planned("sol", "openbao", { settings: { replicas } }, { ...storage, "cert-manager": true });
      return { name: "openbao", values };
    };
    const args = { oldInputs: release(before), newInputs: release(after) };
    await result.callback(args as unknown as pulumi.ResourceHookArgs);
  }

  it("are only removed after they have left the cluster, because the others would wait for their votes", async () => {
    await assert.rejects(change(3, 1, 3), {
      message:
        "cannot change server.ha.replicas of add-on openbao from 3 to 1: the remaining servers would wait for the votes of the others; remove each of the others with `bao operator raft remove-peer <pod>`, run `kubectl scale statefulset openbao --namespace openbao --replicas=1`, then run `up` again",
    });
    assert.deepEqual(kubectl.commands, [
      "get statefulset openbao --namespace openbao --ignore-not-found --output json",
    ]);
    await change(3, 1, 1);
    await change(3, 1);
  });

  it("are not removed if the values contain a secret, which makes the SDK pass them as an output", async () => {
    kubectl.respond = () => JSON.stringify({ spec: { replicas: 3 } });
    const release = (replicas: number): object => {
      const { values } = planned("sol", "openbao", { settings: { replicas } }, { ...storage, "cert-manager": true });
      return { name: "openbao", values: pulumi.secret(values) };
    };
    const { result } = await runMocked(async () => quorumHook("sol-quorum", pulumi.secret("kubeconfig")));
    const args = { type: "kubernetes:helm.sh/v3:Release", oldInputs: release(3), newInputs: release(1) };
    await assert.rejects(async () => result.callback(args as pulumi.ResourceHookArgs), /openbao from 3 to 1/);
  });

  it("are not removed without access to the cluster, which a preview does not need", async () => {
    const offline = new Error("no route to host");
    await assert.rejects(
      change(3, 1, offline),
      /^Error: cannot read the number of servers of add-on openbao: no route/,
    );
    await change(3, 1, offline, true);
  });

  it("can be added at any time", async () => {
    await change(1, 3, 1);
    assert.deepEqual(kubectl.commands, []);
  });
});
