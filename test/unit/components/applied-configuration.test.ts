import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { appliedConfiguration } from "../../../components/talos-cluster/applied-configuration.ts";
import { guessedForms } from "../../../components/talos-cluster/guessed-forms.compat.ts";
import { nodeRecords } from "../../../components/talos-cluster/node-records.ts";
import type { DeployedNode } from "../../../src/model/facts.ts";
import { currentForm, flagsOf, patchForms } from "../../../src/talos/config/patches/patch-forms.ts";
import { sha256 } from "../../../src/util/checksums.ts";
import { resolved, runMocked } from "../../support/mocks.ts";
import { planned } from "../talos/config/planned.ts";

describe("the form of a node's patches", () => {
  const [old, next] = [{ name: "old" }, { name: "next" }];
  const node = (text: string, patchForm?: DeployedNode["patchForm"]): DeployedNode => ({
    vmId: 101011,
    configurationHash: sha256(text),
    patchForm,
  });
  const replacing = (text: string, form?: typeof old) => ({
    ...next,
    replaces: { hash: sha256(text), ...(form && { form }) },
  });

  // In these cases, the text of a form is its name. The last form that was generated is the node's.
  const cases: [title: string, before: DeployedNode | undefined, generated: string, record: object | undefined][] = [
    ["a new node", undefined, "next", next],
    ["a node with an empty system disk", { ...node("first"), isEmptied: true }, "next", next],
    ["a node whose VM was lost", { ...node("old", old), vmId: undefined }, "next", next],
    ["an unchanged node without a record", node("first"), "second first", undefined],
    ["such a bare-metal node", { ...node("first"), vmId: undefined, isMetal: true }, "second first", undefined],
    ["a changed node without a record", node("edit"), "second first next", replacing("edit")],
    ["an imported node that already has the newest form", node("next"), "second first next", next],
    ["an unchanged node with a record", node("old", old), "old", old],
    ["a changed node with a record", node("edit", old), "old next", replacing("edit", old)],
    ["a node that has got its change", node("next", replacing("old", old)), "next", replacing("old", old)],
    ["a revert before the node got its change", node("old", replacing("old", old)), "old", replacing("old", old)],
    ["such a revert without an earlier record", node("second", replacing("second")), "second", replacing("second")],
  ];
  for (const [title, before, generated, record] of cases) {
    it(`is found and recorded for ${title}`, async () => {
      const names: string[] = [];
      const generate = ({ name }: { name: string }) => {
        names.push(name);
        return pulumi.output(name);
      };
      const guesses = ["second", "first"].map((name) => () => generate({ name }));
      const applied = appliedConfiguration(before, { next, generate, guesses });
      assert.deepEqual(
        [await resolved(applied.text), names.join(" "), await applied.record],
        [generated.split(" ").at(-1), generated, record],
      );
    });
  }

  it("keeps its record in an update that does not know the text, and is unknown in such a preview", async () => {
    const generate = () => pulumi.output(pulumi.unknown) as pulumi.Output<string>;
    const recordIn = (isPreview: boolean) =>
      runMocked(
        () => appliedConfiguration(node("old", old), { next, generate, guesses: [] }).record,
        {},
        "sol",
        {},
        isPreview,
      );
    assert.deepEqual((await recordIn(false)).result, old);
    assert.equal((await recordIn(true)).result, pulumi.runtime.unknownValue);
  });

  it("stays in the record of an offline node, and of one that has left the stack file", () => {
    const { plan = assert.fail() } = planned({});
    const facts = { ...plan.facts, nodes: plan.facts.nodes.map((each) => ({ ...each, isOffline: true as const })) };
    const nodes = new Map(["solcp01", "solwk01"].map((name) => [name, node("old", old)]));
    const records = nodeRecords(facts, { nodes } as never, undefined, new Map([["solcp01", next]]));
    assert.deepEqual(
      Object.values(records).map(({ patchForm }) => patchForm),
      [old, old],
    );
  });

  it("is the last of the list, without flags, after a change", () => {
    assert.deepEqual(Object.entries(patchForms).at(-1), [currentForm, {}]);
  });

  it("is only guessed among those of Orrery 1.5 and earlier. Add a new form to patch-forms.ts instead", () => {
    const userVolumes = [{ name: "a", diskMatch: "!system_disk", minSizeGiB: 10, maxSizeGiB: 50 }];
    const controlPlanes = { count: 1, dataDisksGiB: [100], userVolumes };
    const guessesFor = (release: string) => {
      const { plan = assert.fail() } = planned({ release, controlPlanes });
      return guessedForms({ ...plan.facts, configurationVersion: "v1.13" }, plan.facts.nodes[0] ?? assert.fail());
    };
    const fifth = flagsOf({ name: "v1.5" });
    const fourth = { ...fifth, hasFixedVolumes: true };
    const third = { ...fourth, waitsForTime: true };
    const second = { ...third, acceptsAdvertisements: true };
    const first = { ...second, isFirstForm: true };
    const common = [fifth, fourth, third, second].map((form) => ({ form }));
    assert.deepEqual(guessesFor("stable"), [...common, { form: first }]);
    assert.deepEqual(guessesFor("next"), [...common, ...[second, first].map((form) => ({ form, isOfProvider: true }))]);
  });
});
