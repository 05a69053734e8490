import assert from "node:assert/strict";
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readConfig } from "../../../src/cli/access/config-file.ts";
import { isBadInput } from "../../../src/cli/command-line/arguments.ts";
import { manifestOf } from "../../../src/cli/init/existing-project.ts";
import { projectSettings } from "../../../src/cli/project/project-settings.ts";
import { readText } from "../../../src/config/text-file.ts";
import { readIdentities } from "../../../src/features/backups/cli/snapshot-source.ts";
import { readTalosconfig } from "../../../src/features/import/cli/talos-access.ts";

describe("the user's text files", () => {
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-text-"));
  });
  after(() => rmSync(folder, { recursive: true }));
  function write(name, content) {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  }

  it("lose their byte order mark, unless they are written back", () => {
    const path = write("a", "\ufeffMüller\r\n");
    assert.deepEqual([readText(path), readText(path, { keepMark: true })], ["Müller\r\n", "\ufeffMüller\r\n"]);
  });

  it("are refused by their size before they are read", () => {
    const path = write("large", "");
    // Node.js cannot read a file of this size at once, so an attempt would fail with another error.
    truncateSync(path, 3 * 2 ** 30);
    const message = `${path} is larger than 64 MiB; check that it is the right file`;
    assert.throws(
      () => readText(path),
      (error) => isBadInput(error) && error.message === message,
    );
  });

  const encodings = [
    Buffer.from("\ufeffname: a\n", "utf16le"),
    Buffer.from("name: a\n", "utf16le"),
    Buffer.from("\ufeffname: a\n", "utf16le").swap16(),
    Buffer.from("name: Müller\n", "latin1"),
  ];
  for (const [name, read] of Object.entries({
    "Pulumi.yaml": () => projectSettings(folder),
    "key.txt": (path) => readIdentities(path),
    kubeconfig: (path) => readConfig(path),
    talosconfig: (path) => readTalosconfig("luna", path, ""),
    "package.json": () => manifestOf(folder),
  })) {
    it(`are refused in another encoding: ${name}`, () => {
      const message = new RegExp(`${name}:? is not UTF-8 text; save it as UTF-8$`);
      for (const content of encodings) {
        assert.throws(
          () => read(write(name, content)),
          (error) => isBadInput(error) && message.test(error.message),
        );
      }
    });
  }
});
