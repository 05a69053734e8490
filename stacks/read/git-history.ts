/** Reads the Git history of a site. It never contacts a remote, and changes nothing in the repository. */
import type { Commit, SiteCommit } from "../../facts/checkout.ts";
import { run } from "../../machines/tools/run-tool.ts";

/** `perhaps`: the commit was on a branch that can have been squashed since. */
export type Inclusion = "yes" | "perhaps" | "no";

const defaultBranches = [
  ...["HEAD", "main", "master"].map((name) => `refs/remotes/origin/${name}`),
  ...["main", "master"].map((name) => `refs/heads/${name}`),
];

export class GitHistory {
  private readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  /** Returns undefined without Git, and for a site that only lies inside another repository, such as a home folder. */
  async head(): Promise<SiteCommit | undefined> {
    if (!(await this.git("ls-files", "--", "Pulumi*.yaml"))) return undefined;
    const [[commit], branches, changes] = await Promise.all([
      this.log("-1", "HEAD"),
      this.git("for-each-ref", "--format=%(objectname)", ...defaultBranches),
      // `up` itself writes to `vendor`.
      this.git("status", "--porcelain", "--untracked-files=no", "--", ".", ":!vendor"),
    ]);
    const base = branches && (await this.git("merge-base", "HEAD", ...branches.split("\n")));
    return commit && { ...commit, ...(base ? { base } : {}), isDirty: Boolean(changes) };
  }

  /** Returns whether `head` has the work of a commit, which this clone may never have fetched. */
  async includes(head: SiteCommit, wanted: SiteCommit): Promise<Inclusion> {
    if (head.tree === wanted.tree || (await this.isAncestor(wanted.id, head.id))) return "yes";
    if (await this.isAncestor(head.id, wanted.id)) return "no";
    const later = await this.log(`--since=${wanted.committedAt}`, head.id);
    if (later.some((commit) => isRewritten(wanted, commit)) || (await this.beginsAfter(head, wanted))) return "yes";
    if (wanted.base === wanted.id || (wanted.base && !(await this.canInclude(head, wanted.base)))) return "no";
    const hasMerge = later.some(({ id }) => id === (head.base ?? head.id) && id !== wanted.base);
    return hasMerge ? "perhaps" : "no";
  }

  /** In a shallow clone and in a new repository, only the dates can be compared. */
  private async beginsAfter(head: Commit, { committedAt }: Commit): Promise<boolean> {
    const [first] = await this.log("--max-parents=0", head.id);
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
    const text = await this.git("log", "--no-show-signature", `--format=${format}`, ...args, "--");
    const timeOf = (seconds?: string): string => new Date(Number(seconds) * 1000).toISOString();
    return (text ? text.split("\n") : []).map((line) => {
      const [id = "", tree = "", authored, committed, author = "", subject = ""] = line.split("\0");
      return { id, tree, author, subject, authoredAt: timeOf(authored), committedAt: timeOf(committed) };
    });
  }

  /** Returns undefined if Git fails or is not installed. */
  private async git(...args: string[]): Promise<string | undefined> {
    // A partial clone would fetch a commit that it lacks.
    const options = ["-C", this.folder, "--no-optional-locks", "-c", "protocol.allow=never"];
    const result = await run("git", [...options, ...args]).catch(() => undefined);
    return result?.code === 0 ? result.stdout.trim() : undefined;
  }
}

/** Returns whether a commit is the result of squashing, rebasing or amending the original. */
function isRewritten(original: Commit, commit: Commit): boolean {
  if (commit.tree === original.tree) return true;
  const isSameWork = commit.author === original.author && commit.authoredAt === original.authoredAt;
  // A script can make several commits in one second.
  return isSameWork && (commit.subject === original.subject || commit.committedAt > original.committedAt);
}
