/** Reads the local Git history of a site. It never fetches, and writes nothing to the repository. */
import { statSync } from "node:fs";
import { join } from "node:path";
import type { Commit, SiteCommit } from "../../model/checkout.ts";
import { messageOf } from "../../model/message.ts";
import { sha256 } from "../../util/checksums.ts";
import { gitInSite, hasRepository } from "../../util/git.ts";
import type { ToolResult } from "../../util/run-tool.ts";

interface Clone {
  /** Path of the site in the repository, with a slash at its end. It is empty at the root. */
  folder: string;
  /** Identifies the working tree and its user. It stays the same if the folder is renamed, and differs in a copy. */
  id: string;
  isShallow: boolean;
  isDetached: boolean;
}

export class GitError extends Error {}

export class GitHistory {
  readonly folder: string;
  /** Cached results. An instance describes the repository at one moment, so it runs each command only once. */
  private readonly results = new Map<string, unknown>();

  constructor(folder: string) {
    this.folder = folder;
  }

  /** Calls `read` once for each key and caches the result, so that a file is read only once too, like Git's output. */
  once<T>(key: string, read: () => T): T {
    if (!this.results.has(key)) this.results.set(key, read());
    return this.results.get(key) as T;
  }

  /** Returns the checked-out commit; undefined without Git, or if the repository doesn't track the stack files. */
  async head(): Promise<SiteCommit | undefined> {
    if (!hasRepository(this.folder)) return undefined;
    const [tracked, [commit], base, uncommitted] = await Promise.all([
      this.git("ls-files", "--", "Pulumi*.yaml"),
      this.log("-1", "HEAD"),
      this.baseOf("HEAD"),
      // Ignore changes in `vendor`, because `up` itself writes there.
      this.git("status", "--porcelain", "--untracked-files=no", "--", ".", ":!vendor"),
    ]);
    return tracked && commit ? { ...commit, ...(base ? { base } : {}), isDirty: Boolean(uncommitted) } : undefined;
  }

  /**
   * Returns why Git cannot read the repository, for example because another user owns it. Returns undefined if Git can
   * read it, or if there is no repository.
   */
  async problem(): Promise<string | undefined> {
    if (!hasRepository(this.folder)) return undefined;
    const { code, stderr } = await this.call("rev-parse", "--git-dir");
    return code === 0 ? undefined : stderr.trim().replace(/\s+/g, " ");
  }

  async clone(): Promise<Clone> {
    const questions = ["--show-prefix", "--absolute-git-dir", "--is-shallow-repository", "--symbolic-full-name"];
    const [answers, user] = await Promise.all([
      this.read("rev-parse", ...questions, "HEAD"),
      // Several people can share a clone on an admin host. The reflog names the last one who has used it.
      this.git("log", "--walk-reflogs", "-1", "--format=%gn", "HEAD", "--"),
    ]);
    const [folder = "", gitFolder = "", shallow, branch] = answers.split("\n");
    // Some systems report a folder's last change as its creation time. Use `logs`, whose entries don't change.
    const { ino, birthtimeMs } = statSync(join(gitFolder, "logs"), { throwIfNoEntry: false }) ?? statSync(gitFolder);
    const id = sha256(`${ino} ${birthtimeMs} ${user}`).slice(0, 16);
    return { folder, id, isShallow: shallow === "true", isDetached: branch === "HEAD" };
  }

  /**
   * Returns the newest commits of the remotes' default branches, or of the local default branch if no remote has one.
   */
  async defaultBranches(): Promise<string[]> {
    for (const place of ["refs/remotes/*", "refs/heads"]) {
      const names = ["HEAD", "main", "master"].map((name) => `${place}/${name}`);
      const ids = await this.git("for-each-ref", "--format=%(objectname)", ...names);
      if (ids) return [...new Set(ids.split("\n"))];
    }
    return [];
  }

  /** Returns the newest commit that a commit shares with the default branch. */
  async baseOf(id: string): Promise<string | undefined> {
    return this.git("merge-base", "--", id, ...(await this.defaultBranches()));
  }

  async hasCommit(id: string): Promise<boolean> {
    return (await this.git("cat-file", "-e", "--", `${id}^{commit}`)) !== undefined;
  }

  async isAncestor(earlier: string, later: string): Promise<boolean> {
    return (await this.git("merge-base", "--is-ancestor", "--", earlier, later)) !== undefined;
  }

  /** Returns the IDs of the commits that `git rev-list` selects. */
  async ids(...args: string[]): Promise<string[]> {
    return (await this.read("rev-list", ...args)).match(/\w+/g) ?? [];
  }

  async log(...args: string[]): Promise<Commit[]> {
    const format = ["%H", "%T", "%at", "%ct", "%an", "%s"].join("%x00");
    const text = await this.git("log", `--format=${format}`, ...args, "--");
    const timeOf = (seconds?: string): string => new Date(Number(seconds) * 1000).toISOString();
    return (text ? text.split("\n") : []).map((line) => {
      const [id = "", tree = "", authored, committed, author = "", subject = ""] = line.split("\0");
      return { id, tree, author, subject, authoredAt: timeOf(authored), committedAt: timeOf(committed) };
    });
  }

  /** Returns the output of a command. @throws GitError if it fails */
  async read(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.call(...args);
    if (code !== 0) throw new GitError(stderr.trim().replace(/\s+/g, " "));
    return stdout;
  }

  /** Returns undefined if Git fails or is not installed. */
  private async git(...args: string[]): Promise<string | undefined> {
    const { code, stdout } = await this.call(...args);
    return code === 0 ? stdout.trim() : undefined;
  }

  private call(...args: string[]): Promise<ToolResult> {
    // Forbid all protocols, because a partial clone would otherwise fetch missing commits.
    const options = ["-c", "protocol.allow=never"];
    return this.once(args.join("\0"), () =>
      gitInSite(this.folder, [...options, ...args]).catch((error) => ({
        code: -1,
        stdout: "",
        stderr: messageOf(error),
      })),
    );
  }
}
