import assert from "node:assert/strict";
import { listObjects, listType } from "../../../../src/operations/clients/kubectl.ts";
import { SharedAnswers } from "../../../../src/operations/clients/shared-answers.ts";

describe("answers that the checks of `status` share", () => {
  const objects = { nodes: { kind: "Node" }, services: { kind: "Service" }, daemonsets: { kind: "DaemonSet" } };
  const tcpRoutes = "tcproutes.gateway.networking.k8s.io";

  /** @param errors by the resource type whose requests fail */
  function clusterWith(errors: Record<string, string> = {}) {
    const requests: string[] = [];
    const answers = new SharedAnswers(async (_get, list = "") => {
      requests.push(list);
      const types = list.split(",");
      for (const type of types) if (errors[type]) throw new Error(errors[type]);
      return JSON.stringify({ items: types.flatMap((type) => objects[type] ?? []) });
    });
    const list = (type: string) => listType(answers.kubectl, type);
    return { answers, requests, list };
  }

  it("take one request for the nodes, and one for all common types", async () => {
    const { list, requests } = clusterWith();
    const types = ["nodes", "services", "daemonsets", "nodes", "services"];
    assert.deepEqual(
      await Promise.all(types.map(list)),
      types.map((type) => [objects[type]]),
    );
    assert.equal(requests.length, 2);
  });

  it("do not serve a request for some of the objects", async () => {
    const { answers, requests } = clusterWith();
    await listObjects(answers.kubectl, "services", "--namespace", "shop");
    assert.deepEqual(requests, ["services"]);
  });

  it("leave out a missing CRD", async () => {
    const { list, requests } = clusterWith({ [tcpRoutes]: `the server doesn't have a resource type "tcproutes"` });
    assert.deepEqual([await list("services"), await list(tcpRoutes), requests.length], [[objects.services], [], 2]);
  });

  it("report an error only for the type that has it", async () => {
    const { list } = clusterWith({ services: "forbidden" });
    assert.deepEqual(await list("daemonsets"), [objects.daemonsets]);
    await assert.rejects(list("services"), /forbidden/);
  });

  it("keep the machine configuration of each node, but not a failure", async () => {
    const { answers } = clusterWith();
    const read = (address: string, text: string) => answers.machineConfiguration(address, async () => text);
    await assert.rejects(answers.machineConfiguration("10.0.0.1", () => Promise.reject(new Error("timeout"))));
    assert.deepEqual(
      [await read("10.0.0.1", "first"), await read("10.0.0.1", "second"), await read("10.0.0.2", "other")],
      ["first", "first", "other"],
    );
  });
});
