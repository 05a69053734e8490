import assert from "node:assert/strict";
import { cli, keepLabInHints, useExecInHints } from "../../../../config/command-name.ts";
import { stackOfHints, toolsIn } from "../../../../fleet/command-line/tool-hints.ts";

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

  it("only gets the name of a stack if it cannot be about another one", () => {
    assert.equal(stackOfHints(["kubectl"], ["luna", "sol"], ["shared", "sol"]), "sol");
    assert.equal(stackOfHints(["kubectl"], ["luna", "sol"], ["shared"]), "<stack>");
    assert.equal(stackOfHints(["pulumi"], ["luna"], ["luna"]), "<stack>");
  });

  it("does not leave the lab in a shell that exec has started", () => {
    const env = {};
    useExecInHints(["pulumi"], env);
    keepLabInHints(env);
    assert.equal(cli("pulumi", env), "pulumi");
  });
});
