import assert from "node:assert/strict";
import { readApis } from "../../../src/operations/charts/cluster-apis.ts";
import { fakeKubectl } from "../../support/kubectl.ts";

describe("the APIs for rendering a chart", () => {
  const kubectl = fakeKubectl();

  it("are not empty after a failed request", async () => {
    kubectl.respond = (command) => (command === "api-versions" ? new Error("connection reset by peer") : "");
    await assert.rejects(readApis("kubeconfig"), { message: "cannot list the APIs: connection reset by peer" });
  });
});
