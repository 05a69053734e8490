import assert from "node:assert/strict";
import { liveReader, readCluster } from "../../../../src/operations/references/read.ts";
import { marked } from "../../../support/marked-objects.ts";

describe("the objects that the rules of references judge", () => {
  const missing = new Error('the server doesn\'t have a resource type "x"');
  function cluster(answers: object) {
    const asked = [];
    async function kubectl(_, type: string) {
      asked.push(type);
      const answer = answers[type] ?? [];
      if (answer instanceof Error) throw answer;
      return type === "secret" ? "" : JSON.stringify({ items: answer });
    }
    return { asked, kubectl };
  }

  it("are read once for each type, without those that are being deleted", async () => {
    const [web, old] = [marked("v1/Pod a/web"), marked("v1/Pod a/old", { metadata: { deletionTimestamp: "now" } })];
    const { asked, kubectl } = cluster({ pods: [web, old], rollouts: missing });
    const live = await readCluster(kubectl, ["pods", "namespaces", "rollouts", "pods"]);
    assert.deepEqual(Object.fromEntries(live), { namespaces: [], pods: [web], rollouts: [] });
    assert.deepEqual(asked, ["namespaces", "pods", "rollouts"]);
  });

  it("are unknown if a request fails, or if the cluster seems to have no types", async () => {
    await assert.rejects(readCluster(cluster({ pods: new Error("timeout") }).kubectl, ["pods"]), /timeout/);
    await assert.rejects(readCluster(cluster({ namespaces: missing }).kubectl, ["pods"]), /resource type/);
  });

  const [first, second] = ["a", "b"].map((name) => ({ name, role: "controlplane", address: name }));
  const worker = { name: "w", role: "worker", address: "w" };
  for (const [title, planned, expected] of [
    ["no node moves", [worker, second, first], /^Error: a b w$/],
    ["a worker moves", [{ ...worker, address: "x" }], /^Error: a b w$/],
    [
      "a control plane node moves",
      [first, { ...second, address: "x" }],
      /^Error: a b w; at the planned address: a x w; /,
    ],
  ]) {
    it(`are unknown after all addresses were tried, if ${title}`, async () => {
      const connect =
        ({ nodes }) =>
        () =>
          Promise.reject(new Error(nodes.map(({ address }) => address).join(" ")));
      await assert.rejects(liveReader({ nodes: [first, second, worker] }, planned, connect)(["pods"]), expected);
    });
  }

  it("are none in a downstream cluster that does not exist yet, and unknown after any other failure", async () => {
    assert.deepEqual(await readCluster(cluster({}).kubectl, ["pods"], "media"), new Map());
    await assert.rejects(readCluster(cluster({ secret: new Error("timeout") }).kubectl, ["pods"], "media"), /timeout/);
  });
});
