import assert from "node:assert/strict";
import { generate } from "../../../../machines/config/talosctl-generate.ts";

describe("a configuration for a Talos version whose talosctl is not installed", () => {
  const generation = {
    ...{ cluster: "luna", endpoint: "https://192.0.2.10:6443", role: "worker" },
    ...{ talos: "v1.99.0", format: "v1.14", kubernetes: "1.36.8" },
  };

  it("has the patches in the form of its documents", () => {
    const { text = "", error } = generate(generation, [{ machine: { kubelet: { extraConfig: { maxPods: 200 } } } }]);
    assert.equal(error, undefined);
    assert.match(text.split("---").find((each) => each.includes("kind: KubeletConfig")) ?? "", /maxPods: 200/);
  });

  it("is not refused for a document that the installed version doesn't know", () => {
    assert.deepEqual(generate(generation, [{ apiVersion: "v1alpha1", kind: "LaterConfig" }]), {});
  });
});
