import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { Repositories } from "../../../src/lab/git/repositories.ts";

/** A Git repository of the lab that tests can push to. */
export class TestRepository {
  static readonly url = "https://git.example.net/platform/clusters.git";
  readonly repositories: Repositories;
  private readonly root: string;
  private readonly folder: string;
  /** Files of the last commit. */
  private files: Readonly<Record<string, string>> = {};
  private commits = 0;

  /** @param root folder of the lab's repositories. @default a temporary folder */
  constructor(root = mkdtempSync(join(tmpdir(), "orrery-git-"))) {
    this.root = root;
    this.repositories = new Repositories(root);
    this.folder = this.repositories.create(TestRepository.url);
  }

  /** Commits changes to the branch `main`: files with their new text, or undefined to delete one. */
  push(changes: Record<string, string | undefined>): void {
    const entries = Object.entries({ ...this.files, ...changes });
    this.files = Object.fromEntries(entries.filter((entry): entry is [string, string] => entry[1] !== undefined));
    this.commits += 1;
    const data = (text: string) => `data ${Buffer.byteLength(text)}\n${text}\n`;
    const lines = [
      "commit refs/heads/main\n",
      `committer test <test@example.net> ${this.commits} +0000\n`,
      data("change"),
      ...(this.commits > 1 ? ["from refs/heads/main^0\n"] : []),
      "deleteall\n",
      ...Object.entries(this.files).map(([path, text]) => `M 100644 inline ${path}\n${data(text)}`),
    ];
    // A single process per commit, because there are many commits.
    execFileSync("git", ["--git-dir", this.folder, "fast-import", "--quiet"], { input: lines.join("") });
  }

  /** Replaces the content of the branch with that of a folder. */
  pushFolder(folder: string): void {
    const entries = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    const paths = entries.map((entry) => join(entry.parentPath, entry.name));
    this.files = {};
    this.push(Object.fromEntries(paths.map((path) => [relative(folder, path), readFileSync(path, "utf8")])));
  }

  remove(): void {
    rmSync(this.root, { recursive: true, force: true });
  }
}
