import assert from "node:assert/strict";
import {
  type Circumstances,
  doubtfulRules,
  type KnownList,
  ownRules,
  recordOf,
  type Writer,
  writerOf,
} from "../../../../../components/network/rule-lists/ownership.ts";
import type { FoundRule } from "../../../../../src/proxmox/firewall/rules.ts";

const accept = { type: "in", action: "ACCEPT" };
const management = (source: string) => ({
  ...accept,
  ...{ proto: "tcp", source, dport: "50000,6443", comment: "Talos API, Kubernetes API" },
});
const [office, vpn, ipv6] = ["10.0.10.0/24", "10.0.20.0/24", "fd00::/64"].map(management);
const ping = { ...accept, proto: "icmp", comment: "ping" };
const byHand = { ...accept, proto: "tcp", dport: "30080" };
const on = (...rules: object[]): FoundRule[] => rules.map((rule) => ({ enable: 1, ...rule }));
const comment = "nodes of cluster x";

describe("the rules that Orrery owns in a list", () => {
  const cases: Record<string, [Partial<KnownList>, object[]]> = {
    "are the planned ones in a list that it has never written": [{}, []],
    "include the recorded ones": [{ record: { rules: [vpn] } }, [vpn]],
    "include those that the REST API has written": [{ record: { rules: [] }, handedOver: [vpn] }, [vpn]],
    "never come from the provider's state once there is a record": [{ record: { rules: [] }, stored: on(vpn) }, []],
    "include one that an earlier release has written for another range": [{ stored: on(vpn, ping) }, [vpn]],
    "include one of an earlier release for another family": [{ stored: on(ipv6, office) }, [ipv6]],
    "exclude a refreshed copy next to its original": [{ stored: on(vpn, office) }, []],
    "exclude a refreshed rule of an administrator": [{ stored: on(byHand) }, []],
    "exclude a rule that only has Orrery's comment": [{ stored: on({ ...vpn, dport: "22" }) }, []],
  };
  for (const [what, [known, further]] of Object.entries(cases)) {
    it(what, () => assert.deepEqual(ownRules({ planned: [office, ping], ...known }), [office, ping, ...further]));
  }
});

describe("the rules that can be an earlier release's or an administrator's", () => {
  const found = { rules: on(office, vpn, byHand) };
  const cases: Record<string, [Partial<KnownList>, FoundRule[]]> = {
    "are stored ones of Orrery's kinds next to a planned one": [{ stored: found.rules }, on(vpn)],
    "do not exist in a list that is not in the state": [{}, []],
    "exclude one that only Proxmox VE has": [{ stored: on(office) }, []],
    "exclude one that is known to be Orrery's": [{ stored: on(vpn) }, []],
    "do not exist once there is a record": [{ stored: found.rules, record: { rules: [office] } }, []],
  };
  for (const [what, [known, doubtful]] of Object.entries(cases)) {
    it(what, () => assert.deepEqual(doubtfulRules({ planned: [office], ...known }, found), doubtful));
  }
});

describe("the writer of a list", () => {
  const deployed = { planned: [office], comment, stored: on(office), record: { rules: [office] } };
  type Case = [Writer, Partial<KnownList>, FoundRule[] | undefined, Partial<Circumstances & { comment: string }>?];
  const refreshed = on(byHand, office);
  const cases: Record<string, Case> = {
    "a list without other rules": ["provider", { planned: [vpn] }, on(office)],
    "a list that cannot be read": ["provider", { planned: [vpn] }, undefined],
    "a rule of an administrator": ["nobody", {}, refreshed],
    "one that a refresh has stored": ["nobody", { stored: refreshed }, refreshed],
    "one that differs only in its ICMP type": ["nobody", {}, on(office, { ...office, "icmp-type": "echo" })],
    "an own rule that logs its packets": ["provider", {}, on({ ...office, log: "info" })],
    "a new range next to such a rule": ["api", { planned: [vpn] }, refreshed],
    "a removed range next to such a rule": ["api", { planned: [] }, refreshed],
    "an own rule that was deleted by hand": ["nobody", {}, on(byHand)],
    "the same after a refresh": ["api", { stored: on(byHand) }, on(byHand)],
    "the same while the firewall is enabled": ["api", {}, on(byHand), { isEnabling: true }],
    "a disabled own rule after a refresh": ["api", { stored: [{ ...office, enable: 0 }] }, [...on(byHand), office]],
    "an existing list that is not in the state": ["api", { stored: undefined }, refreshed],
    "a list that was handed over": ["api", { handedOver: [office] }, on(office)],
    "a list that was handed over and cannot be read": ["api", { handedOver: [office] }, undefined],
    "an empty group that has taken the name": ["nobody", {}, [], { comment: "other" }],
    "the same before the first up": ["provider", { stored: undefined }, on(byHand), { comment: "other" }],
    "an own group with another comment": ["provider", {}, on(office), { comment: "other" }],
    "rules of a transform": ["provider", { record: { rules: [office], isTransformed: true } }, refreshed],
    "transforms of other resources": ["nobody", { stored: refreshed }, refreshed, { hasTransforms: true }],
    "stored rules that a transform of an earlier release can have added": [
      "provider",
      { stored: refreshed, record: undefined },
      refreshed,
      { hasTransforms: true },
    ],
    "such rules in a program without transforms": ["nobody", { stored: refreshed, record: undefined }, refreshed],
    "an empty group that has taken the name, in such a program": [
      "nobody",
      { record: undefined },
      [],
      { comment: "other", hasTransforms: true },
    ],
    "an own group that has only an administrator's rule, before the first up": [
      "api",
      { stored: undefined },
      on(byHand),
    ],
    "a VM that has only such a rule, before the first up": [
      "api",
      { stored: undefined, comment: undefined },
      on(byHand),
    ],
    "unstored ones in such a list": ["nobody", { record: undefined }, refreshed, { hasTransforms: true }],
  };
  for (const [what, [writer, known, rules, run]] of Object.entries(cases)) {
    it(`is ${writer} for ${what}`, () => {
      const found = rules && { rules, comment: run?.comment ?? comment };
      const circumstances = { isEnabling: false, hasTransforms: false, ...run };
      assert.equal(writerOf({ ...deployed, ...known }, found, circumstances), writer);
    });
  }
});

describe("the record of a list", () => {
  const list = { planned: [vpn], record: { rules: [office] } };

  it("keeps an outdated rule until it is seen to be gone", () => {
    assert.deepEqual(recordOf(list, { rules: on(byHand, office) }), { rules: [vpn, office] });
    assert.deepEqual(recordOf(list, undefined), { rules: [vpn, office] });
    assert.deepEqual(recordOf(list, { rules: on(byHand, vpn) }), { rules: [vpn] });
  });

  it("begins with the planned rules", () =>
    assert.deepEqual(recordOf({ planned: [vpn] }, undefined), { rules: [vpn] }));

  it("has what the provider has written", () => {
    assert.deepEqual(recordOf(list, { rules: on(office) }, on(vpn)), { rules: [vpn] });
    assert.deepEqual(recordOf(list, undefined, on(vpn, ping)), { rules: [vpn, ping], isTransformed: true });
  });
});
