/** Tables for decisions, with one test for each row. */
import assert from "node:assert/strict";

/** A pattern must match the result, or its lines if it is a list. Any other value must equal it. */
type Row<Input> = [title: string, input: Input, expected: unknown];

/** @param decide an error counts as the result `error: <message>` */
export function table<Input>(title: string, decide: (input: Input) => unknown, rows: Row<Input>[]): void {
  describe(title, () => {
    for (const [name, input, expected] of rows) {
      it(name, async () => {
        const run = async (): Promise<unknown> => decide(input);
        const result = await run().catch((error: Error) => `error: ${error.message}`);
        if (expected instanceof RegExp) assert.match([result].flat().join("\n"), expected);
        else assert.deepEqual(result, expected);
      });
    }
  });
}

/** Returns `<kind>: <text>` for each finding or verdict, except for those that allow a change. */
export function lines(found: { kind: string; text?: string } | { kind: string; text?: string }[]): string[] {
  return [found].flat().flatMap(({ kind, text }) => (kind === "allowed" ? [] : `${kind}: ${text}`));
}
