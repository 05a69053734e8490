import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { loadCommands } from "../../../src/cli/dispatch/command-table.ts";
import { overridePaths } from "../../../src/config/overrides.ts";

const read = (page: string): string =>
  readFileSync(resolve(import.meta.dirname, "../../../docs/reference", page), "utf8");
const namesIn = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, name = ""]) => name);
const endsWith = (path: string, setting: string): boolean => `.${path.replace(/\.\*$/, "")}`.endsWith(`.${setting}`);
const firstCell = /^\| `([\w.]+)/gm;

describe("the overrides in docs/reference/guards.md", () => {
  const sections = read("guards.md").split(/^#+ /m);
  const [settings = "", flags = ""] = ["Override settings\n", "Override flags\n"].map((heading) =>
    sections.find((each) => each.startsWith(heading)),
  );

  it("names exactly the settings that a preview lists", () => {
    const [listed = ""] = settings.split("Previews do not list");
    const removals = namesIn(listed.match(/^Removing .*/m)?.[0] ?? "", /`([\w.]+)`/g);
    const named = [...namesIn(listed, firstCell), ...removals];
    const missing = overridePaths.filter((path) => !named.some((name) => endsWith(path, name)));
    const unknown = named.filter((name) => !overridePaths.some((path) => endsWith(path, name)));
    assert.deepEqual({ missing, unknown }, { missing: [], unknown: [] });
  });

  it("names every key of the stack files that begins with allow", () => {
    const named = namesIn(settings, firstCell);
    const keys = namesIn(read("configuration.md"), /^\| `(allow[A-Z]\w+)`/gm);
    assert.ok(keys.includes("allowDataLoss"));
    // It has its own warning, and overrides no guard of a run.
    const ordinary = ["allowEvenCount"];
    const missing = keys.filter((key) => !ordinary.includes(key) && !named.some((name) => endsWith(name, key)));
    assert.deepEqual(missing, []);
  });

  it("names only flags that exist, and all whose names suggest an override", async function () {
    this.timeout(60_000);
    const all = (await loadCommands()).flatMap(({ name, command }) =>
      Object.keys(command.options).map((option) => `${name} --${option}`),
    );
    const named = namesIn(flags, /`([a-z-]+ --[a-z-]+)`/g);
    const suggestive = /--(accept|allow|discard|force|ignore|insecure|skip|unchecked|wipe)/;
    const missing = all.filter((flag) => suggestive.test(flag) && !named.includes(flag));
    const unknown = named.filter((flag) => !all.includes(flag));
    assert.deepEqual({ missing, unknown }, { missing: [], unknown: [] });
  });
});
