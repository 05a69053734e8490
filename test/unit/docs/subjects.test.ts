import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";

const root = resolve(import.meta.dirname, "../../..");
const manual = globSync(["docs/**/*.md", "examples/*/README.md"], { cwd: root });

/** The defaults `v1.4` and "an older Orrery" of a colleague are subjects of today's product. */
const history = [
  /\bOrrery v?\d+\.\d/,
  /\b(earlier|previous) (Orrery|(versions?|releases?) of Orrery)/i,
  /\b(of|from) an earlier release\b/i,
  /\b(from|since|before|until|to) version (0\.1|1\.\d)\b/i,
  /\bolder sites\b/i,
  /(\bOrrery|`) used to\b/,
];

const results = [
  /\b(has|have) (only|never|not|also) (yet )?(run|been (tested|tried|read))\b/i,
  /\b(has|have) run (on|with|against)\b/i,
  /\b(is|are|but|remains?) (untested|unproved)\b/i,
  /\b(is|are|was|were) not tested[.,]/i,
  /\btested as\b/i,
];

/** Ignores the output of commands, and the texts of links to tested.md. */
function phrasesIn(page: string, patterns: RegExp[]): string[] {
  const text = readFileSync(join(root, page), "utf8")
    .replace(/^ *```.*?^ *```/gms, "")
    .replace(/\bwhat has run\b/gi, "")
    .replace(/\s+/g, " ");
  return patterns.flatMap((pattern) => pattern.exec(text)?.[0] ?? []).map((phrase) => `${page}: ${phrase}`);
}

describe("the subjects of the manual's pages", () => {
  it("only the changelog, the migration guide and the advisories describe earlier versions of Orrery", () => {
    // tested.md names the release that a test has updated.
    const exempt = ["docs/reference/migration.md", "docs/reference/advisories.md", "docs/reference/tested.md"];
    const pages = ["README.md", ...manual].filter((page) => !exempt.includes(page));
    assert.deepEqual(
      pages.flatMap((page) => phrasesIn(page, history)),
      [],
    );
    assert.notDeepEqual(phrasesIn("CHANGELOG.md", history), []);
  });

  it("only tested.md says what has run", () => {
    const pages = manual.filter((page) => page !== "docs/reference/tested.md");
    assert.deepEqual(
      pages.flatMap((page) => phrasesIn(page, results)),
      [],
    );
    assert.notDeepEqual(phrasesIn("docs/reference/tested.md", results), []);
  });
});
