import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { gzipSync } from "node:zlib";
import { damagedStates } from "../../../../src/cli/backend/damaged-states.ts";
import { hintFor } from "../../../../src/cli/summary/failure.ts";
import { writeAtomically } from "../../../../src/util/write-atomically.ts";

describe("the damaged states of a file backend", () => {
  let folder: string;
  const write = (path, content) => writeAtomically(join(folder, ".pulumi", path), content);
  const state = (day, resources = [{}]) =>
    JSON.stringify({ checkpoint: { latest: { manifest: { time: `2027-01-0${day}` }, resources } } });
  const found = () => damagedStates(folder, "site").map(({ stack, copy }) => [stack, copy && basename(copy.file)]);
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-damage-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("do not include new and compressed ones", () => {
    write("stacks/site/new.json", '{"checkpoint":{}}');
    write("stacks/site/small.json.gz", gzipSync(state(1)));
    write("stacks/site/cut.json.gz", gzipSync(state(1)).subarray(0, 30));
    assert.deepEqual(found(), [["cut", undefined]]);
  });

  it("have the newest whole copy, but none from before a destroy", () => {
    write("stacks/site/luna.json", "");
    for (const [number, text] of [state(1), state(2), "{"].entries())
      write(`history/site/luna/luna-${number}.checkpoint.json`, text);
    assert.deepEqual(found(), [["luna", "luna-1.checkpoint.json"]]);
    write("stacks/site/luna.json.bak", state(3));
    assert.deepEqual(found(), [["luna", "luna.json.bak"]]);
    write("history/site/luna/luna-4.checkpoint.json", state(4, []));
    assert.deepEqual(found(), [["luna", undefined]]);
  });
});

describe("a damaged state in a bucket", () => {
  it("gets a remedy for the error of the CLI", () => {
    const message = "error: failed to load checkpoint: place 1: unexpected end of JSON input";
    assert.match(hintFor([{ message }]), /docs\/state.md#a-damaged-state/);
  });
});
