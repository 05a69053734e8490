import assert from "node:assert/strict";
import { at, planned } from "./planned.ts";

describe("catalogue: credentials that nothing renews", () => {
  it("registers Sveltos' own cluster with a token that needs no renewal", () => {
    const args = at(planned("sol", "sveltos").values, "registerMgmtClusterJob", "registerMgmtCluster", "args");
    assert.deepEqual(
      (args as string[]).filter((arg) => arg.startsWith("--service-account-token")),
      ["--service-account-token=true"],
    );
  });

  it("gives ten years to Hubble's CA and certificates, also next to other TLS values", () => {
    const { values } = planned("sol", "cilium", { values: { tls: { secretSync: { enabled: true } } } });
    assert.equal(at(values, "tls", "ca", "certValidityDuration"), 3650);
    assert.deepEqual(at(values, "hubble", "tls", "auto"), { method: "helm", certValidityDuration: 3650 });
  });

  it("sets no lifetime in a Cilium without Hubble", () => {
    assert.equal(at(planned("sol", "cilium", { settings: { hubble: false } }).values, "tls"), undefined);
  });
});
