/** Reads the Git history of a site. It never contacts a remote, and changes nothing in the repository. */
import type { Commit, SiteCommit } from "../../facts/checkout.ts";
import { messageOf } from "../../facts/message.ts";
import { sha256 } from "../../machines/tools/checksums.ts";
import { gitInSite, hasRepository } from "../../machines/tools/git.ts";
import type { ToolResult } from "../../machines/tools/run-tool.ts";

/** Whether a checkout contains a commit. `perhaps`: the commit's branch may have been squash-merged since. */
export type Inclusion = "yes" | "perhaps" | "no";

const defaultBranches = [
  ...["HEAD", "main", "master"].map((name) => `refs/remotes/origin/${name}`),
  ...["main", "master"].map((name) => `refs/heads/${name}`),
];

/** Maximum number of changed files that are recorded for a commit, to limit the size of the state. */
const mostFiles = 100;

export class GitHistory {
  private readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  /** Returns undefined without Git, and for a site that only lies inside another repository, such as a home folder. */
  async head(): Promise<SiteCommit | undefined> {
    if (!hasRepository(this.folder)) return undefined;
    if (!(await this.git("ls-files", "--", "Pulumi*.yaml"))) return undefined;
    const [[commit], branches, uncommitted] = await Promise.all([
      this.log("-1", "HEAD"),
      this.git("for-each-ref", "--format=%(objectname)", ...defaultBranches),
      // `up` itself writes to `vendor`.
      this.git("status", "--porcelain", "--untracked-files=no", "--", ".", ":!vendor"),
    ]);
    const base = branches && (await this.git("merge-base", "HEAD", ...branches.split("\n")));
    if (!commit) return undefined;
    const changes = base && base !== commit.id ? await this.changesBetween(base, commit.id) : undefined;
    return { ...commit, ...(base ? { base } : {}), ...(changes && { changes }), isDirty: Boolean(uncommitted) };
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

  /** Returns whether `head` has the work of a commit, which this clone may never have fetched. */
  async includes(head: SiteCommit, wanted: SiteCommit): Promise<Inclusion> {
    if (head.tree === wanted.tree || (await this.isAncestor(wanted.id, head.id))) return "yes";
    if (await this.isAncestor(head.id, wanted.id)) return "no";
    const later = await this.log(`--since=${wanted.committedAt}`, head.id);
    if (later.some((commit) => isRewritten(wanted, commit)) || (await this.beginsAfter(head, wanted))) return "yes";
    if (wanted.base === wanted.id || (wanted.base && !(await this.canInclude(head, wanted.base)))) return "no";
    if (wanted.changes) {
      const { files, hash } = wanted.changes;
      const paths = files.map((file) => `:(top,literal)${file}`);
      const candidates = await this.git("rev-list", `--since=${wanted.committedAt}`, head.id, "--", ...paths);
      // No later commit changes the files of the branch, so the branch was not squash-merged.
      if (!candidates) return "no";
      for (const id of candidates.split("\n")) if ((await this.hashOf(id, files)) === hash) return "yes";
    }
    // A default branch contains the commit itself, but `head` does not: the commit was fetched and not pulled.
    if (await this.git("for-each-ref", `--contains=${wanted.id}`, ...defaultBranches)) return "no";
    const hasMerge = later.some(({ id }) => id === (head.base ?? head.id) && id !== wanted.base);
    return hasMerge ? "perhaps" : "no";
  }

  private async changesBetween(base: string, id: string): Promise<SiteCommit["changes"]> {
    const files = (await this.git("diff-tree", "-r", "-z", "--name-only", base, id, "--", ":/"))?.match(/[^\0]+/g);
    if (!files || files.length > mostFiles) return undefined;
    const hash = await this.hashOf(id, files);
    return hash ? { files, hash } : undefined;
  }

  private async hashOf(id: string, files: string[]): Promise<string | undefined> {
    const entries = await this.git("--literal-pathspecs", "ls-tree", "-z", "--full-tree", id, "--", ...files);
    return entries === undefined ? undefined : sha256(entries);
  }

  /**
   * Returns whether the history of `head` starts after a commit, as in a shallow clone or a recreated repository. Such
   * a history cannot contain the commit, so only dates can be compared.
   */
  private async beginsAfter(head: Commit, { committedAt }: Commit): Promise<boolean> {
    // Follow only first parents, because a merged repository, such as a subtree, adds a second root commit.
    const [first] = await this.log("--first-parent", "--max-parents=0", head.id);
    if (!first) return false;
    return first.committedAt === committedAt ? this.isShallow() : first.committedAt > committedAt;
  }

  private async canInclude(head: Commit, id: string): Promise<boolean> {
    return (await this.isAncestor(id, head.id)) || this.isShallow();
  }

  private async isShallow(): Promise<boolean> {
    return (await this.git("rev-parse", "--is-shallow-repository")) === "true";
  }

  private async isAncestor(earlier: string, later: string): Promise<boolean> {
    return (await this.git("merge-base", "--is-ancestor", "--", earlier, later)) !== undefined;
  }

  private async log(...args: string[]): Promise<Commit[]> {
    const format = ["%H", "%T", "%at", "%ct", "%an", "%s"].join("%x00");
    const text = await this.git("log", `--format=${format}`, ...args, "--");
    const timeOf = (seconds?: string): string => new Date(Number(seconds) * 1000).toISOString();
    return (text ? text.split("\n") : []).map((line) => {
      const [id = "", tree = "", authored, committed, author = "", subject = ""] = line.split("\0");
      return { id, tree, author, subject, authoredAt: timeOf(authored), committedAt: timeOf(committed) };
    });
  }

  /** Returns undefined if Git fails or is not installed. */
  private async git(...args: string[]): Promise<string | undefined> {
    const { code, stdout } = await this.call(...args);
    return code === 0 ? stdout.trim() : undefined;
  }

  private call(...args: string[]): Promise<ToolResult> {
    // Forbid all protocols, because a partial clone would otherwise fetch missing commits.
    const options = ["-c", "protocol.allow=never"];
    return gitInSite(this.folder, [...options, ...args]).catch((error) => ({
      code: -1,
      stdout: "",
      stderr: messageOf(error),
    }));
  }
}

/** Returns whether a commit is the result of squashing, rebasing or amending the original. */
function isRewritten(original: Commit, commit: Commit): boolean {
  if (commit.tree === original.tree) return true;
  const isSameWork = commit.author === original.author && commit.authoredAt === original.authoredAt;
  // Author and date alone do not identify a commit, because a script can create several in one second.
  return isSameWork && (commit.subject === original.subject || commit.committedAt > original.committedAt);
}
