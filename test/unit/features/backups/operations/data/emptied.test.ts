import { latestWithRival } from "../../../../../../src/features/backups/operations/data/doubt.ts";
import { doubtsAmong } from "../../../../../../src/features/backups/operations/data/volsync/emptied.ts";
import { table } from "../../../../../support/tables.ts";

describe("the snapshots of a volume", () => {
  const mega = 1_000_000;
  const full = { files: 100, bytes: mega, continued: 100, unmodified: 50 };
  const empty = { files: 1, bytes: 10, continued: 0, unmodified: 0 };
  const still = { ...empty, continued: 1, unmodified: 1 };
  const rewritten = (bytes: number) => ({ ...full, bytes, unmodified: 0 });
  const partial = { ...empty, isIncomplete: true };
  /** The IDs are the positions. A text is the name of a decision. */
  const judge = (list) => {
    const snapshots = list
      .filter((each) => typeof each !== "string")
      .map((contents, index) => ({ id: String(index), contents, isIncomplete: contents?.isIncomplete }));
    const doubts = doubtsAmong(
      snapshots,
      list.filter((each) => typeof each === "string"),
    );
    return snapshots.map(({ id }) => doubts.get(id) ?? "good").join();
  };

  table("are judged by their paths", judge, [
    ["if a tenth is left", [full, { ...full, continued: 10 }], "good,open"],
    ["if more is left", [full, { ...full, continued: 11 }], "good,good"],
    ["as the first", [empty], "good"],
    ["after one without files", [{ ...empty, files: 0 }, empty], "good,good"],
    ["together with their successors", [full, empty, still, full], "good,open,open,open"],
    ["not without a summary", [full, undefined, empty], "good,good,open"],
    ["not if they lack files", [full, partial], "good,good"],
    ["by their number after one that lacks files", [full, partial, { ...full, continued: 1 }], "good,good,good"],
    ["if few are left after one that lacks files", [full, partial, { ...full, files: 10 }], "good,good,open"],
  ]);

  table("are judged by their size", judge, [
    ["if all files are rewritten", [full, rewritten(0.9 * mega - 1)], "good,open"],
    ["if they have lost only a tenth", [full, rewritten(0.9 * mega)], "good,good"],
    ["not after a compaction", [full, { ...rewritten(1), unmodified: 1 }], "good,good"],
    ["if they always change", [rewritten(mega), rewritten(mega / 2 - 1)], "good,open"],
    ["if they always change, and half is left", [rewritten(mega), rewritten(mega / 2)], "good,good"],
    ["not if they are small", [rewritten(65_536), rewritten(1)], "good,good"],
    ["if they are just large enough", [rewritten(65_537), rewritten(1)], "good,open"],
    ["after one that lacks files", [full, partial, { ...full, bytes: mega / 2 - 1 }], "good,good,open"],
    ["leniently after one that lacks files", [full, partial, rewritten(mega / 2)], "good,good,good"],
  ]);

  const returned = { ...full, continued: 0, unmodified: 0 };
  table("follow the user's decision", judge, [
    ["to accept them", [full, empty, still, "2.accepted", still], "good,good,good,good"],
    ["only once", [full, empty, "1.accepted", empty], "good,good,open"],
    ["not before the loss", [full, "0.accepted", empty], "good,open"],
    ["to restore", [full, empty, still, "2.replaced-by-0", returned], "good,rejected,rejected,good"],
    ["unless the volume is emptied again", [full, empty, "1.replaced-by-0", still], "good,rejected,open"],
    ["to restore an earlier, smaller one", [still, full, "1.replaced-by-0", empty], "good,good,good"],
    ["to restore the newest one", [full, "0.replaced-by-0", returned], "good,good"],
    ["to restore one that has expired since", [full, "0.replaced-by-x", empty], "good,good"],
    ["to restore two in a row", [full, still, "1.replaced-by-0", "1.replaced-by-1", still], "good,rejected,good"],
  ]);

  const choose = (marks: object[]) => {
    const latest = latestWithRival(marks.map((each, index) => ({ id: String(index), time: "", ...each })));
    return [latest?.id, latest?.rival?.id];
  };
  const open = { doubt: "open" };
  table("give the last good one a rival", choose, [
    ["that is the newest in doubt", [{}, {}, open, open], ["1", "3"]],
    ["that has all its files", [{}, open, { ...open, isIncomplete: true }], ["0", "1"]],
    ["not after a restore", [{}, { doubt: "rejected" }], ["0", undefined]],
    ["not from an earlier PVC", [{}, open, {}], ["2", undefined]],
    ["not without one", [open], [undefined, undefined]],
  ]);
});
