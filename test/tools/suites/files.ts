/** Says which command runs each test file in `test/real`. docs/development/contributing.md describes the tags of their headers. */
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** `.ci/run` calls the first two in its part `real`, and `.ci/run all` also calls the third. */
export type Command = "test:real" | "test:real:kubernetes" | "test:real --slow" | "test:real:talos" | "nightly";

export interface RealFile {
  /** Such as `servers/login`. */
  name: string;
  /** Such as `test/real/servers/login.test.ts`. */
  path: string;
  command: Command;
  /** The words after `@needs`, including those of the files that it imports from its folder `support`. */
  needs: string[];
  /** Value of the tag `@driver`. */
  driver: string | undefined;
}

const local = { usual: "test:real", slow: "test:real --slow" } as const;

/** The command of each folder's files without a tag, and with each tag that the folder allows. */
const commands: Record<string, { usual: Command; slow?: Command; nightly?: Command }> = {
  kubernetes: { usual: "test:real:kubernetes", nightly: "nightly" },
  npm: local,
  previews: local,
  pulumi: local,
  servers: local,
  talos: { usual: "test:real:talos", nightly: "nightly" },
  website: local,
};

/** @throws Error for a file that no command runs, or more than one */
export function realFiles(root: string): RealFile[] {
  return globSync("test/real/**/*.test.ts", { cwd: root })
    .sort()
    .map((path) => {
      const file = join(root, path);
      const name = path.slice("test/real/".length, -".test.ts".length);
      return { name, path, command: commandOf(name, file), needs: needsOf(file), driver: tagsOf(file, "driver")[0] };
    });
}

function commandOf(name: string, file: string): Command {
  const folder = commands[dirname(name)];
  if (!folder) throw new Error(`no command runs ${name}; move it, or add its folder to test/tools/suites/files.ts`);
  if (tagsOf(file, "manual").length > 0) throw new Error(`${name} cannot be @manual; give it a command, or delete it`);
  const tags = (["slow", "nightly"] as const).filter((tag) => tagsOf(file, tag).length > 0);
  const refused = tags.find((tag) => !folder[tag]);
  if (refused) throw new Error(`${name} cannot be @${refused}, because no command runs such a file of its folder`);
  return folder[tags[0] ?? "usual"] ?? folder.usual;
}

/** Returns the value of each use of a tag in the file's header. It is empty for a tag without a value. */
function tagsOf(file: string, tag: string): string[] {
  const [, header = ""] = /^\/\*(\*.*?)\*\//s.exec(readFileSync(file, "utf8")) ?? [];
  return [...header.matchAll(new RegExp(`\\* @${tag}\\b(.*)`, "g"))].map(([, value = ""]) => value.trim());
}

function needsOf(file: string): string[] {
  const imports = readFileSync(file, "utf8").match(/(?<=from ")\.\/support\/[^"]+/g) ?? [];
  const files = [file, ...imports.map((path) => join(dirname(file), path))];
  return files.flatMap((each) => tagsOf(each, "needs")).flatMap((line) => line.split(/ +/));
}
