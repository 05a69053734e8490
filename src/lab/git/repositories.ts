/**
 * Git repositories of the lab. They are bare repositories in a folder, found by the URL in a stack file. Users can
 * clone and push to them, and simulated engines read them with `git`.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { configOptions, gitSync } from "../../util/git.ts";
import { publishedFiles } from "../charts/manifests.ts";

export class GitError extends Error {}

/** Returns the folder of a repository: host and path of its URL, regardless of the protocol. */
function repositoryPath(url: string): string {
  const found =
    /^(?:https|ssh):\/\/(?:[^@/]+@)?([^/:]+)(?::\d+)?\/(.+)$/.exec(url) ?? /^(?:[^@/]+@)([^/:]+):(.+)$/.exec(url);
  const [, host = "", path = ""] = found ?? [];
  const parts = [host, ...path.replace(/\/$/, "").split("/")];
  if (parts.some((part) => part === "" || part.startsWith("."))) throw new GitError(`invalid URL ${url}`);
  return join(...parts);
}

export class Repositories {
  private readonly folder: string;
  /** Files by commit, which never change. */
  private readonly known = new Map<string, ReadonlyMap<string, string>>();

  constructor(folder: string) {
    this.folder = folder;
  }

  /**
   * Creates a repository if there is none; returns its folder.
   * @param content folder with the files of its first commit. @default none
   */
  create(url: string, content?: string): string {
    const folder = join(this.folder, repositoryPath(url));
    if (existsSync(folder)) return folder;
    try {
      gitSync(["init", "--quiet", "--bare", "--initial-branch", "main", folder]);
      if (content !== undefined && existsSync(content)) commitFolder(folder, content);
    } catch (error) {
      // Without Git, there is no repository. Engines report that, and the rest of the lab works.
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    }
    return folder;
  }

  /**
   * Returns the commit of a branch, a tag, `HEAD` or a commit ID.
   * @throws GitError if the repository or revision does not exist
   */
  commitOf(url: string, revision: string): string {
    // Projects on GitHub tag their releases.
    if (publishedFiles(url, "") && /^v\d+\.\d+\.\d+$/.test(revision)) return revision;
    const loose = looseBranch(join(this.folder, repositoryPath(url)), revision);
    if (loose) return loose;
    try {
      return this.git(url, ["rev-parse", "--verify", "--quiet", `${revision}^{commit}`])
        .toString("utf8")
        .trim();
    } catch (error) {
      if (error instanceof GitError) throw error;
      throw new GitError(`unable to resolve '${revision}' to a commit SHA`);
    }
  }

  /**
   * Returns the text of all files in a folder at a commit, sorted by path; empty if the folder does not exist.
   * @throws GitError if the repository or commit does not exist
   */
  files(url: string, commit: string, folder: string): ReadonlyMap<string, string> {
    const path = folder.replace(/^\.?\/+|\/+$/g, "").replace(/^\.$/, "");
    const published = publishedFiles(url, path);
    if (published) return published;
    const key = `${url} ${commit} ${path}`;
    const before = this.known.get(key);
    if (before) return before;
    const files = this.read(url, commit, path);
    this.known.set(key, files);
    return files;
  }

  private read(url: string, commit: string, path: string): Map<string, string> {
    const below = path === "" ? [] : ["--", `${path}/`];
    const listed = this.git(url, ["ls-tree", "-r", "-z", "--full-tree", commit, ...below]).toString("utf8");
    const blobs = listed.split("\0").flatMap((line) => {
      const [, id, file] = /^\d+ blob ([0-9a-f]+)\t(.*)$/s.exec(line) ?? [];
      return id && file ? [{ id, file }] : [];
    });
    if (blobs.length === 0) return new Map();
    const content = this.git(url, ["cat-file", "--batch"], `${blobs.map(({ id }) => id).join("\n")}\n`);
    const files = new Map<string, string>();
    let at = 0;
    for (const { file } of blobs) {
      // Format: `<id> blob <size>`, the content, and a line break.
      const start = content.indexOf(10, at) + 1;
      const size = Number(content.toString("utf8", at, start - 1).split(" ")[2]);
      files.set(file, content.toString("utf8", start, start + size));
      at = start + size + 1;
    }
    return new Map([...files].sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  private git(url: string, args: string[], input = ""): Buffer {
    const folder = join(this.folder, repositoryPath(url));
    if (!existsSync(folder)) throw new GitError("repository not found");
    return gitSync(["--git-dir", folder, ...args], input);
  }
}

/**
 * Returns the commit of a branch that has its own file. Engines poll every minute, and Git is slow to start. Returns
 * undefined where only Git can tell: for packed refs, and for a name that is also a tag.
 */
function looseBranch(repository: string, revision: string): string | undefined {
  try {
    const ref =
      revision === "HEAD" ? readFileSync(join(repository, "HEAD"), "utf8").replace(/^ref: |\n/g, "") : revision;
    const [, branch] = /^(?:refs\/heads\/)?([a-z][\w-]*)$/.exec(ref) ?? [];
    if (!branch || ["packed-refs", `refs/tags/${branch}`].some((file) => existsSync(join(repository, file))))
      return undefined;
    return /^[0-9a-f]+$/m.exec(readFileSync(join(repository, "refs/heads", branch), "utf8"))?.[0];
  } catch {
    return undefined;
  }
}

function commitFolder(repository: string, folder: string): void {
  const options = ["--git-dir", repository, "--work-tree", folder];
  const settings = configOptions("user.name=lab", "user.email=lab@example.net", "commit.gpgSign=false");
  const git = (...args: string[]) => gitSync([...options, ...settings, ...args]);
  git("add", "--all");
  git("commit", "--allow-empty", "--message", "first commit");
}
