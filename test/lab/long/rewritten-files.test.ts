import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCli } from "../../../src/cli/backend/cli.ts";
import { copyStackFiles, withChangedStackFiles } from "../../../src/cli/engine/work-copy.ts";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import { readYaml } from "../../../src/config/yaml-text.ts";
import { stackText } from "../../../src/features/import/cli/stack-text.ts";
import { ignoredSettings } from "../../../src/program/guards/settings/ignored-settings.ts";
import { writtenConfig } from "../../../src/program/read/stack-config.ts";

const quoted = `config:
  orrery:cluster:
    list:
      - contents: 'kind: Namespace

          name: it''s

          '
      - 'one

        ' # comment
`;
const others = String.raw`    folded: >
      a
        indented
      b
    plain: [2024-01-01, 1_000, 0b11, on, 1:30, 12345678901, 0.5]
    base: &base { 1: b, y: c }
    merged: { <<: *base, more: "" }
    escaped: ["a\x7f\x85b", "a\u2028b", "a\r\nb", "a \nb\n\n", "\U0001F600"]
    indented: [{ a: "  a\nb\n" }, "\ta\nb", "\na\n", "\n"]
`;

describe("stack files that the Pulumi CLI rewrites", () => {
  let project: string;
  beforeEach(() => {
    project = mkdtempSync(join(tmpdir(), "orrery-yaml-"));
    writeFileSync(join(project, "Pulumi.yaml"), "name: site\nruntime: nodejs\n");
  });
  afterEach(() => rmSync(project, { recursive: true }));

  const fileIn = (folder: string) => join(folder, "Pulumi.x.yaml");
  function settingsOf(text: string): Record<string, unknown> {
    const { content, problems } = readYaml(text);
    assert.deepEqual(problems, []);
    return (content as { config: { "orrery:cluster": Record<string, unknown> } }).config["orrery:cluster"];
  }
  const env = () => ({ PULUMI_BACKEND_URL: `file://${project}`, PULUMI_CONFIG_PASSPHRASE: "test" });
  async function rewritten(folder: string): Promise<string> {
    await runCli(["stack", "init", "x", "--no-select"], folder, env());
    const text = readFileSync(fileIn(folder), "utf8");
    assert.match(text, /encryptionsalt/);
    return text;
  }

  it("keep their values in the working copy", async () => {
    const folders = foldersOf(project, false);
    writeFileSync(fileIn(project), quoted + others);
    copyStackFiles(folders, false);
    assert.deepEqual(settingsOf(await rewritten(folders.work)), settingsOf(quoted + others));
    copyStackFiles(folders, false);
    assert.deepEqual(settingsOf(readFileSync(fileIn(folders.work), "utf8")), settingsOf(quoted + others));
  });

  it("keep the digits of numbers, which can be labels, and cause no warning", async () => {
    const numbers = ["1.30", "007", "0x1F", "1e3", "18446744073709551615"];
    const folders = foldersOf(project, false);
    const digitsIn = async (folder: string) => {
      const { written } = readYaml(readFileSync(fileIn(folder), "utf8"));
      return numbers.map((_, index) => written(["config", "orrery:cluster", "numbers", index]));
    };
    writeFileSync(fileIn(project), `${quoted}${others}    numbers: [${numbers.join(", ")}]\n`);
    copyStackFiles(folders, false);
    assert.deepEqual(await digitsIn(folders.work), numbers);
    await rewritten(folders.work);
    copyStackFiles(folders, false);
    assert.deepEqual(await digitsIn(folders.work), numbers);
    assert.deepEqual(await withChangedStackFiles(folders, { x: () => {} }, digitsIn), numbers);
    const given = await runCli(["config", "get", "orrery:cluster", "--stack", "x"], folders.work, env());
    assert.deepEqual(
      ignoredSettings("x", { "orrery:cluster": given }, (name) => writtenConfig(folders.work, name)),
      [],
    );
  });

  it("can be read with a closing quote in the first column", async () => {
    writeFileSync(fileIn(project), quoted);
    assert.deepEqual(settingsOf(await rewritten(project)), settingsOf(quoted));
  });

  it("have the values of an import", () => {
    const settings = settingsOf(quoted + others);
    assert.deepEqual(settingsOf(stackText(settings)), settings);
  });
});
