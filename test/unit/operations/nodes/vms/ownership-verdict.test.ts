import assert from "node:assert/strict";
import { types } from "../../../../../src/model/resource-types.ts";
import { stepVerdict, type Verb } from "../../../../../src/operations/nodes/vms/ownership-verdict.ts";

describe("a step on a VM ID", () => {
  const guest = (config = {}) => ({ vmId: 100, host: "a", isVm: true, config });
  const verdict = (ownership: object, type: string, verb: Verb, claim = {}) =>
    stepVerdict({ claim: { name: "wk", vmId: 100, ...claim }, ownership } as never, type, verb);
  const verbs = ["created", "changed", "deleted"] as const;
  const [silent, isNew] = [{ kind: "unknown", reason: "no route" }, { isNew: true }];
  const unproven = { kind: "unproven", reason: "it only has the name", guest: guest() };

  // The verdicts on a creation, a change and a deletion: first of the VM, and then of its firewall.
  const rows: [situation: string, ownership: object, ofVm: string, ofFirewall: string, claim?: object][] = [
    ["the VM is ours", { kind: "own", guest: guest() }, "yes yes yes", "yes yes yes"],
    ["it only resembles ours", unproven, "no no no", "no no no"],
    ["Proxmox VE does not answer", silent, "wait wait wait", "wait wait wait"],
    ["the node is new, and Proxmox VE does not answer", silent, "yes wait wait", "wait wait wait", isNew],
    [
      "a guest at a new node's ID cannot be read",
      { ...silent, guest: guest() },
      "wait wait wait",
      "wait wait wait",
      isNew,
    ],
    ["it is lost", { kind: "lost" }, "yes yes yes", "yes yes yes"],
    ["another guest has its ID", { kind: "lost", other: guest() }, "no no no", "no no no"],
    ["it was restored under another ID", { kind: "restored", guest: { vmId: 777 } }, "no yes yes", "yes yes yes"],
  ];
  const words = { allowed: "yes", refused: "no", unknown: "wait" };
  for (const [situation, ownership, ofVm, ofFirewall, claim] of rows) {
    it(`gets "${ofVm}" if ${situation}`, () => {
      const of = (type: string) => verbs.map((verb) => words[verdict(ownership, type, verb, claim).kind]).join(" ");
      assert.deepEqual([of(types.vm), of(types.firewallRules)], [ofVm, ofFirewall]);
    });
  }

  it("is refused with the object and the step", () => {
    assert.match(verdict(silent, types.vm, "deleted").text, /^the VM of wk was not deleted/);
    assert.match(verdict(silent, types.haResource, "changed").text, /^the HA resource of wk was not changed/);
    assert.match(verdict(silent, types.firewallOptions, "created").text, /^the firewall of wk was not created/);
    assert.match(verdict(unproven, types.vm, "deleted").text, /^VM 100 cannot be deleted as that of wk/);
    assert.match(verdict(unproven, types.vm, "created").text, /^VM 100 cannot be changed as that of wk/);
  });
});
