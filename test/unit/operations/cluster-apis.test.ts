import assert from "node:assert/strict";
import { readApis } from "../../../src/operations/charts/cluster-apis.ts";
import { fakeKubectl } from "../../support/kubectl.ts";

describe("the APIs for rendering a chart", () => {
  const kubectl = fakeKubectl();

  it("are not empty after a failed request", async () => {
    kubectl.respond = (command) => (command === "api-versions" ? new Error("connection reset by peer") : "");
    await assert.rejects(readApis("kubeconfig"), { message: "cannot list the APIs: connection reset by peer" });
  });

  it("only lack kinds if their group is unavailable", async () => {
    const readWith = (error: string): Promise<string[]> => {
      kubectl.respond = (command) => (command === "api-versions" ? "v1" : new Error(error));
      return readApis("kubeconfig");
    };
    await assert.rejects(readWith("forbidden"), { message: "cannot list the APIs: forbidden" });
    const stale = "error: unable to retrieve the complete list of server APIs: metrics.k8s.io/v1beta1: stale";
    assert.deepEqual(await readWith(stale), ["v1"]);
  });
});
