import assert from "node:assert/strict";
import { toolsIn } from "../../../../fleet/command-line/tool-hints.ts";

describe("a hint that needs exec", () => {
  for (const [text, tools] of [
    ["run `kubectl uncordon lunawk01`, then check `talosctl health`", "kubectl,talosctl"],
    ["check its pods: kubectl get pods --namespace web", "kubectl"],
    ["as an administrator: kubectl label node <name> a=b", "kubectl"],
    ["refresh the state (pulumi refresh)", "pulumi"],
    ["run `npx orrery exec pulumi refresh -s luna`", ""],
    ["  kubectl --kubeconfig .orrery/luna/kubeconfig get pods -A", ""],
    ["error: talosctl is not installed; only pulumi can plan it", ""],
  ]) {
    it(`is ${tools ? "" : "not "}in: ${text}`, () => assert.equal(toolsIn(text).join(), tools));
  }
});
