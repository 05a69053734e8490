import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { objectsIn } from "../../../../src/operations/charts/manifest.ts";
import { tryPods } from "../../../../src/operations/charts/pod-security.ts";
import { processOf, replaceTools } from "../../../support/processes.ts";

describe("the dry run of a chart's pods", () => {
  const namespace = (level: string) => ({
    metadata: { name: "shop", labels: { "pod-security.kubernetes.io/enforce": level } },
  });

  /** Answers like Kubernetes 1.34 on Talos, and returns the violated levels and the number of open questions. */
  async function ask(hostNetwork: boolean, now?: string, planned?: string, failure = ""): Promise<[string, number]> {
    const restore = replaceTools((_, args) => {
      const items = now ? [namespace(now)] : [];
      if (args.includes("get")) return processOf({ code: 0, stdout: JSON.stringify({ items }), stderr: "" });
      const [pod] = objectsIn(readFileSync(args[args.indexOf("--filename") + 1], "utf8"));
      const level = pod.metadata.namespace === "shop" ? now : "baseline";
      const isViolated = level === "restricted" || (level === "baseline" && pod.spec.hostNetwork);
      const violation = isViolated && `violates PodSecurity "${level}:latest": reasons`;
      const reason = pod.spec.serviceAccountName ? "error looking up service account" : violation;
      const stderr = reason
        ? `Error from server (Forbidden): pods "${pod.metadata.name}" is forbidden: ${reason}`
        : failure;
      const warning = 'Warning: would violate PodSecurity "restricted:latest": reasons';
      return processOf(
        stderr ? { code: 1, stdout: "", stderr } : { code: 0, stdout: JSON.stringify(pod), stderr: warning },
      );
    });
    const spec = { jobTemplate: { spec: { template: { spec: { hostNetwork, serviceAccountName: "new" } } } } };
    const job = { apiVersion: "batch/v1", kind: "CronJob", metadata: { name: "a", namespace: "shop" }, spec };
    const { forbidden, unchecked } = await tryPods("", [job], planned ? [namespace(planned)] : []).finally(restore);
    return [forbidden.map(({ reason }) => /"(\w+):/.exec(reason)[1]).join(), unchecked.length];
  }

  it("only reports the level that is enforced", async () => {
    assert.deepEqual(await ask(false, "baseline"), ["", 0]);
    assert.deepEqual(await ask(true, "baseline"), ["baseline", 0]);
    assert.deepEqual(await ask(true, "privileged"), ["", 0]);
  });

  it("uses the level that the run sets", async () => {
    assert.deepEqual(await ask(true, "baseline", "privileged"), ["", 0]);
    assert.deepEqual(await ask(false, "restricted", "baseline"), ["", 0]);
    assert.deepEqual(await ask(true, "privileged", "baseline"), ["baseline", 0]);
    assert.deepEqual(await ask(false, undefined, "restricted"), ["restricted", 0]);
  });

  it("is unknown without an answer", async () => {
    assert.deepEqual(await ask(false, "baseline", "baseline", "Unable to connect to the server"), ["", 1]);
  });
});
