/**
 * Reads the versions that the files of a site (the user's project folder) have had in Git. A version is a shortened
 * blob ID.
 */
import { readFileSync, statSync } from "node:fs";
import { join, posix } from "node:path";
import type { GitHistory } from "../../read/git-history.ts";

export const absent = "absent";
/** Version of a file that was never added to Git. It can contain a secret, so it gets no hash. */
export const untracked = "untracked";

interface Change {
  /** The previous versions. A merge commit has several. */
  from: string[];
  to: string;
}

export interface FileHistory {
  current: string;
  /** The newest is first. */
  changes: Change[];
  isUncommitted?: boolean;
}

export interface Selection {
  commit: string;
  /** Files and folders, relative to the site. */
  paths: string[];
  /** Path of the site in the repository, and then the path that it had before a move. */
  folders: [string, ...string[]];
  /** Groups of those paths whose uncommitted changes count. Git reads each group once. @default none */
  uncommitted?: string[][];
}

export function isStackFile(path: string): boolean {
  return /(^|\/)Pulumi\.([^/]+\.)?yaml$/.test(path);
}

export class FileVersions {
  readonly git: GitHistory;
  readonly selection: Selection;
  readonly files = new Map<string, FileHistory>();

  private constructor(git: GitHistory, selection: Selection) {
    this.git = git;
    this.selection = selection;
  }

  /** Reads the history of the selected files. Omits files that Git ignores, and those outside of the repository. */
  static async read(git: GitHistory, selection: Selection): Promise<FileVersions> {
    const versions = new FileVersions(git, selection);
    if (versions.pathspecs(selection.paths).length === 0) return versions;
    await versions.addCommitted();
    for (const paths of selection.uncommitted ?? []) await versions.addUncommitted(paths);
    return versions;
  }

  /** Returns the same files in another commit. */
  at(commit: string): Promise<FileVersions> {
    return FileVersions.read(this.git, { ...this.selection, commit, uncommitted: [] });
  }

  of(path: string): FileHistory {
    return this.files.get(path) ?? { current: absent, changes: [] };
  }

  /** Returns the last commit up to `commit` that has changed a file. */
  async lastChange(path: string, commit: string): Promise<string | undefined> {
    return (await this.git.ids("-1", commit, "--", ...this.pathspecs([path])))[0];
  }

  /** Returns the versions of a file from the current one back to that of an ancestor. */
  async since(path: string, base: string): Promise<string[]> {
    const later = await this.changes([path], "--ancestry-path", `${base}..${this.selection.commit}`);
    return [this.of(path).current, ...later.map(([, { to }]) => to), (await this.tree(base)).get(path) ?? absent];
  }

  async text(path: string, version: string): Promise<string> {
    if (version === absent) return "";
    const { current, isUncommitted } = this.of(path);
    if (isUncommitted && version === current)
      return this.git.once(`text ${path}`, () => readFileSync(join(this.git.folder, path), "utf8"));
    return this.git.read("cat-file", "--filters", `--path=${posix.join(this.selection.folders[0], path)}`, version);
  }

  /** Returns the new lines of a version, by the range of lines that they replace in an earlier one. */
  async hunks(path: string, earlier: string, version: string): Promise<Record<string, string>> {
    if (earlier === absent || [absent, untracked].includes(version)) return { all: version };
    const { current, isUncommitted } = this.of(path);
    const target = isUncommitted && version === current ? ["--", path] : [version, "--"];
    const method = ["--unified=0", "--inter-hunk-context=0", "--diff-algorithm=myers", "--indent-heuristic"];
    const output = ["--text", "--no-color", "--no-ext-diff", "--no-textconv", "--no-relative"];
    const diff = await this.git.read("diff", ...method, ...output, earlier, ...target);
    const hunks = diff.matchAll(/\n@@ -(\S+)[^\n]*((?:\n[-+\\][^\n]*)*)/g);
    return Object.fromEntries([...hunks].map(([, range, lines]) => [range, lines]));
  }

  private async addCommitted(): Promise<void> {
    const { commit, paths } = this.selection;
    const [tree, changes] = await Promise.all([this.tree(commit), this.changes(paths, commit)]);
    for (const [path, current] of tree) this.files.set(path, { current, changes: [] });
    for (const [path, change] of changes) {
      this.files.set(path, this.of(path));
      this.of(path).changes.push(change);
    }
  }

  /** Adds the uncommitted changes. Git finds and hashes them, so that its line endings and filters apply. */
  private async addUncommitted(paths: string[]): Promise<void> {
    if (this.pathspecs(paths).length === 0) return;
    const options = ["--porcelain", "-z", "--no-renames", "--untracked-files=all"];
    const status = await this.git.read("status", ...options, "--", ...this.pathspecs(paths));
    for (const line of status.match(/[^\0]+/g) ?? []) {
      const path = this.sitePath(line.slice(3));
      const file = this.git.once(`stat ${path}`, () =>
        statSync(join(this.git.folder, path), { throwIfNoEntry: false }),
      );
      const isNew = line.startsWith("??") && !isStackFile(path);
      // Skip the hidden files and backups that editors and file managers leave in the folders of charts.
      if (isNew && /^[.#]|(~|\.(bak|orig|rej))$/.test(posix.basename(path))) continue;
      if (file && !file.isFile()) continue;
      let to = file ? untracked : absent;
      if (to !== absent && !isNew) to = versionOf(await this.git.read("hash-object", "--", path));
      const { current, changes } = this.of(path);
      if (to !== current)
        this.files.set(path, { current: to, changes: [{ from: [current], to }, ...changes], isUncommitted: true });
    }
  }

  private async tree(commit: string): Promise<Map<string, string>> {
    const paths = this.pathspecs(this.selection.paths);
    const text = await this.git.read("ls-tree", "-r", "-z", "--full-tree", commit, "--", ...paths);
    const entries = [...text.matchAll(/(\w+)\t([^\0]+)/g)];
    return new Map(entries.map(([, id = "", name = ""]) => [this.sitePath(name), versionOf(id)]));
  }

  private async changes(paths: string[], ...range: string[]): Promise<[string, Change][]> {
    const walk = ["--full-history", "--topo-order", "--no-follow", ...range];
    const format = ["--format=%x01", "--raw", "-c", "-z", "--no-abbrev", "--no-renames", "--no-relative", "--no-color"];
    const text = await this.git.read("log", ...format, ...walk, "--", ...this.pathspecs(paths));
    return text.split("\x01").flatMap((commit) => {
      const changes = new Map<string, Change>();
      for (const [, ids = "", name = ""] of commit.matchAll(/:(?:\d{6} )+([\da-f ]+) [A-Z]+\0([^\0]+)/g)) {
        const [to = absent, ...from] = ids.split(" ").map(versionOf).reverse();
        const path = this.sitePath(name);
        // Moving the site's folder shows as a deletion and an addition of the file, so merge the two into one change.
        const other = changes.get(path) ?? { from, to };
        changes.set(path, to === absent ? { from, to: other.to } : { from: other.from, to });
      }
      return [...changes].filter(([, { from, to }]) => !from.includes(to));
    });
  }

  private pathspecs(paths: string[]): string[] {
    const names = new Set(this.selection.folders.flatMap((folder) => paths.map((path) => posix.join(folder, path))));
    return [...names].filter((name) => !name.startsWith("../")).map((name) => `:(top,literal)${name}`);
  }

  private sitePath(name: string): string {
    const { folders, paths } = this.selection;
    const candidates = folders.map((folder) => posix.relative(`/${folder}`, `/${name}`));
    return candidates.find((path) => isWithin(path, paths)) ?? name;
  }
}

/** Returns whether a path is one of these files, or in one of these folders. */
export function isWithin(path: string, paths: string[]): boolean {
  return paths.some((each) => path === each || path.startsWith(`${each}/`));
}

function versionOf(id: string): string {
  return /^0+$/.test(id) ? absent : id.slice(0, 16);
}
