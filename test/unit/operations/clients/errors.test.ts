import assert from "node:assert/strict";
import { failedWith } from "../../../../src/operations/clients/errors.ts";
import { listType } from "../../../../src/operations/clients/kubectl.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { ApartRule } from "../../../../src/proxmox/ha/anti-affinity.ts";
import { fakeKubectl } from "../../../support/kubectl.ts";

describe("the errors of the clients", () => {
  const kubectl = fakeKubectl();
  const listAfter = (log: string): Promise<unknown[]> => {
    kubectl.respond = () =>
      new Error(
        `E0102 15:04:05.000000 7 memcache.go:1] ${log}\nerror: the server doesn't have a resource type "replicas"`,
      );
    return listType(LiveCluster.atFile("kubeconfig").kubectl, "replicas.longhorn.io");
  };

  for (const log of [
    "couldn't get resource list for longhorn.io/v1beta2: EOF",
    `"Couldn't get resource list" err="EOF" logger="UnhandledError" groupVersion="longhorn.io/v1beta2"`,
    `"Couldn't get current server API group list" err="EOF"`,
  ]) {
    it(`do not mean that a type is missing after ${log}`, () =>
      assert.rejects(listAfter(log), /cannot read which resource types/));
  }

  it("mean that a type is missing if only another group is down", async () => {
    assert.deepEqual(await listAfter("couldn't get resource list for metrics.k8s.io/v1beta1: EOF"), []);
  });

  it("include kubectl's own words for a closed port", () => {
    const error = new Error(
      "The connection to the server 10.0.0.10:6443 was refused - did you specify the right host or port?",
    );
    assert.ok(failedWith(error, "closed-port"));
    assert.ok(!failedWith(error, "missing-object", "missing-type"));
  });

  it("do not mean that no suspended rule for high availability exists", async () => {
    const resume = (reason: string): Promise<void> =>
      new ApartRule({ call: () => Promise.reject(new Error(reason)) }, "sol").resume([]);
    await assert.rejects(resume("500 got timeout"), /got timeout/);
    await resume("500 no such ha rule 'orrery-sol_apart'");
    const unread = new ApartRule({ call: () => Promise.reject(new Error("500 got timeout")) }, "sol");
    await assert.rejects(unread.isSuspended(), /got timeout/);
    await unread.allowMove(101, "pve02");
  });
});
