/** A temporary clone of the repository that a cluster's Argo CD or Flux reads. The user's checkout is never changed. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { AddonPlan } from "../../../../addons/addon.ts";
import { messageOf } from "../../../../model/message.ts";
import { observe } from "../../../../model/observation.ts";
import { repositoryName } from "../../../../model/repository-name.ts";
import type { Askpass } from "../../../../util/askpass.ts";
import { configOptions, keepLineEndings } from "../../../../util/git.ts";
import { withPrivateFolder } from "../../../../util/private-folder.ts";
import { ToolTimeout } from "../../../../util/run-tool.ts";
import { type Remote, remoteIn } from "../../delivery/git-source.ts";
import { callGit, withoutLogins } from "./clone-git.ts";
import { type Route, type Routes, routesTo, tokenVariable } from "./routes.ts";
import { readSiteGit, type SiteGit } from "./site-git.ts";

/** New texts by path in the repository. Undefined deletes a file. */
export type FileChanges = ReadonlyMap<string, string | undefined>;

export interface GitUser {
  /** Folder of the site, whose remotes and settings apply. @default only the global settings apply */
  folder?: string;
  /** @default Git cannot ask questions */
  askpass?: Askpass;
  /** Frees the terminal for another program. @default nothing else uses it */
  pause?: <T>(work: () => Promise<T>) => Promise<T>;
  /** Stops reads and dry runs. A push that has begun is completed. @default never */
  signal?: AbortSignal;
  /** @default warnings are dropped */
  warn?: (text: string) => void;
}

/** The clusters of a site can push to one branch at the same time. */
const pushAttempts = 10;

/**
 * Returns the repository of the add-on `argocd` or `flux`; undefined if neither has one.
 * @throws Error if both deliver add-ons, from different repositories
 */
export function remoteOf(addons: readonly AddonPlan[]): Remote | undefined {
  const all = ["argocd", "flux"].flatMap((engine) => {
    const found = addons.find(({ name }) => name === engine)?.objects.flatMap((each) => remoteIn(each) ?? []);
    return found?.[0] ? { remote: found[0], isUsed: addons.some(({ delivery }) => delivery === engine) } : [];
  });
  const [first, second] = all.filter(({ isUsed }) => isUsed).map(({ remote }) => remote);
  if (!first || !second) return first ?? all[0]?.remote;
  if (repositoryName(first.url) === repositoryName(second.url) && ["HEAD", second.branch].includes(first.branch))
    return first;
  throw new Error(
    "Argo CD and Flux read different repositories or branches; give both the same one, or run `render` for each, and `up` without --push",
  );
}

/** Runs `work` with a clone, and deletes that afterwards. @throws Error if the repository cannot be read */
export function withClone<T>(remote: Remote, work: (clone: Clone) => Promise<T>, user: GitUser = {}): Promise<T> {
  return withPrivateFolder(async (_, folder) => work(await Clone.open(remote, folder, user)));
}

export class Clone {
  readonly folder: string;
  readonly name: string;
  readonly remote: Remote;
  readonly site?: SiteGit;
  /** The repository that replaces the real one in the lab. */
  readonly labFolder?: string;
  private readonly user: GitUser;
  private readonly routes: Routes;
  /** Undefined if the cluster follows a tag or a commit. */
  branch?: string;
  /** Undefined in an empty repository. */
  defaultBranch?: string;
  /** The commit that the cluster should apply. Undefined while the branch does not exist. */
  head?: string;

  private constructor(remote: Remote, folder: string, user: GitUser, site: SiteGit | undefined, routes: Routes) {
    this.remote = remote;
    this.folder = folder;
    this.user = user;
    this.site = site;
    this.routes = routes;
    this.labFolder = routes.push.find(({ isLocal }) => isLocal)?.url;
    this.name = repositoryName(remote.url);
  }

  static async open(remote: Remote, folder: string, user: GitUser): Promise<Clone> {
    const site = user.folder === undefined ? undefined : await readSiteGit(user.folder);
    const clone = new Clone(remote, folder, user, site, await routesTo(remote.url, site));
    await clone.git("init", "--quiet");
    keepLineEndings(folder);
    clone.head = await clone.fetchNewest();
    if (clone.head) await clone.git("reset", "--quiet", "--hard", clone.head);
    return clone;
  }

  /** Checks the signature, the credentials and the user's hooks with a dry run. The server can still reject the push. */
  async requireWritable(changes: FileChanges = new Map(), message = "Render"): Promise<void> {
    if (!this.branch)
      throw new Error(
        `cannot push to ${this.name}: the cluster follows ${this.remote.branch}, which is not a branch; name a branch, or run \`up\` without --push`,
      );
    const commit = await this.commit(changes, message);
    await this.connect("push", ["push", "--dry-run", "--force"], `${commit}:refs/heads/${this.branch}`);
  }

  /**
   * Adds one commit to the branch, after those that others have pushed meanwhile.
   * @param folders that no other commit may have changed, because the guards have checked their earlier files
   */
  async push(changes: FileChanges, message: string, folders: readonly string[]): Promise<string> {
    for (let attempt = 1; ; attempt += 1) {
      const commit = await this.commit(changes, message);
      try {
        await this.connect("push", ["push", "--quiet"], `${commit}:refs/heads/${this.branch}`);
        this.head = commit;
        return commit;
      } catch (error) {
        const newest = await this.fetchNewest();
        if (!newest || newest === this.head || attempt === pushAttempts) throw error;
        if (!(await this.hasSameFiles(newest, folders))) {
          throw new Error(
            `cannot push to ${this.name}: another commit has changed the rendered files during this run; update your checkout, and run the same command again`,
          );
        }
        this.head = newest;
      }
    }
  }

  /** Returns whether a commit has the same files in some folders as {@link head}. */
  async hasSameFiles(commit: string, folders: readonly string[]): Promise<boolean> {
    if (commit === this.head) return true;
    if (!isCommitId(commit)) return false;
    const list = async (id?: string): Promise<string> => (id ? this.git("ls-tree", "-r", id, "--", ...folders) : "");
    const local = await observe(() => list(commit));
    const other = local.isKnown ? local.value : await list(await this.fetch(commit));
    return other === (await list(this.head));
  }

  private async commit(changes: FileChanges, message: string): Promise<string> {
    await this.git("read-tree", this.head ?? "--empty");
    for (const [path, text] of changes) {
      const file = join(this.folder, path);
      mkdirSync(dirname(file), { recursive: true });
      if (text === undefined) rmSync(file, { force: true });
      else writeFileSync(file, text);
    }
    await this.git("update-index", "--add", "--remove", "--", ...changes.keys());
    const tree = await this.git("write-tree");
    const args = [...(this.head ? ["-p", this.head] : []), "-m", message, tree];
    return this.commitAsUser(args, this.site).catch(async (error: unknown) => {
      // A script cannot unlock the key with which a person signs in the same checkout.
      if (!this.site || this.user.askpass) throw error;
      const commit = await observe(() => this.commitAsUser(args));
      if (!commit.isKnown) throw error;
      this.user.warn?.(
        `cannot sign the commit for ${this.name} with the site's key, so only your global settings of Git apply to it; unlock that key in its agent: docs/gitops.md#credentials`,
      );
      return commit.value;
    });
  }

  private async commitAsUser(args: string[], site?: SiteGit): Promise<string> {
    const git = (words: string[], asks = false): Promise<string> =>
      callGit(this.folder, words, { site, asks }, this.user);
    const identity = await observe(() => git(["-c", "user.useConfigOnly=true", "var", "GIT_COMMITTER_IDENT"]));
    const author = identity.isKnown ? [] : configOptions("user.name=Orrery", "user.email=orrery@localhost");
    const signs = await git(["config", "--type=bool", "--default=false", "commit.gpgSign"]);
    if (signs !== "true") return git([...author, "commit-tree", ...args]);
    const isSsh = (await git(["config", "--default=", "gpg.format"])) === "ssh";
    const sign = (): Promise<string> => git([...author, "commit-tree", "-S", ...args], isSsh);
    // The agent of GnuPG draws its own dialog in the terminal.
    return (isSsh || !this.user.pause ? sign() : this.user.pause(sign)).catch((error: unknown) => {
      this.user.signal?.throwIfAborted();
      throw new Error(
        `cannot sign the commit for ${this.name}: ${messageOf(error)}; check user.signingKey, and unlock that key in its agent: docs/gitops.md#credentials`,
      );
    });
  }

  private async fetchNewest(): Promise<string | undefined> {
    const branch = this.remote.branch.replace(/^refs\/(heads|tags)\//, "");
    if (isCommitId(branch)) return this.fetch(branch);
    const [ref, tag] = [branch === "HEAD" ? branch : `refs/heads/${branch}`, `refs/tags/${branch}`];
    const listed = await this.connect("read", ["ls-remote", "--symref"], "HEAD", ref, tag);
    const has = (name: string): boolean => listed.split("\n").some((line) => line.endsWith(`\t${name}`));
    if (!has(ref) && has(tag)) return this.fetch(tag);
    this.defaultBranch = /^ref: refs\/heads\/(\S+)\tHEAD$/m.exec(listed)?.[1];
    this.branch = branch === "HEAD" ? (this.defaultBranch ?? "main") : branch;
    return has(ref) ? this.fetch(ref) : undefined;
  }

  private async fetch(revision: string): Promise<string> {
    await this.connect("read", ["fetch", "--quiet", "--depth=1"], revision);
    return this.git("rev-parse", "FETCH_HEAD^{commit}");
  }

  /** Tries a command with each route, and keeps the first one that works for all later commands. */
  private async connect(access: keyof Routes, command: string[], ...refs: string[]): Promise<string> {
    const reasons = new Map<string, string>();
    const signal = access === "read" || command.includes("--dry-run") ? this.user.signal : undefined;
    const silent = new Set<string>();
    for (const route of this.routes[access]) {
      if (silent.has(route.url) && !route.site?.settings.some(({ key }) => /proxy$|sshcommand$/.test(key))) continue;
      try {
        const output = await callGit(this.folder, [...command, "--", route.url, ...refs], route, {
          ...this.user,
          signal,
        });
        this.routes[access] = [route];
        return output;
      } catch (error) {
        signal?.throwIfAborted();
        // Only another proxy is worth a second wait for the same URL.
        if (error instanceof ToolTimeout) silent.add(route.url);
        const url = withoutLogins(route.url);
        if (route.asks || !reasons.has(url)) reasons.set(url, messageOf(error));
        // Git has logged in, and another route must not evade the hook that refuses the push.
        if (isRefusal(messageOf(error))) break;
      }
    }
    const reason = [...reasons].map(([url, text]) => (reasons.size > 1 ? `with ${url}: ${text}` : text)).join("; ");
    const hint = hintFor(access, reason, this.routes[access]);
    throw new Error(`cannot ${access === "push" ? "push to" : "read"} ${this.name}: ${reason}; ${hint}`);
  }

  private git(...args: string[]): Promise<string> {
    return callGit(this.folder, args).catch((error: unknown) => {
      throw new Error(`git ${args[0]} failed in a temporary clone of ${this.name}: ${messageOf(error)}`);
    });
  }
}

function isRefusal(reason: string): boolean {
  return reason.includes("failed to push some refs");
}

function hintFor(access: keyof Routes, reason: string, routes: Route[]): string {
  if (reason.includes("[remote rejected]"))
    return `allow this account to push to the branch, or set ${tokenVariable} to the token of one that may: docs/ci.md#let-the-workflow-push`;
  if (isRefusal(reason)) return "check your hook pre-push, if you have one";
  if (process.env.GITHUB_ACTIONS || routes.some((route) => route.tokenVariable))
    return `set ${tokenVariable} to a token that may ${access === "push" ? "push to this branch" : "read it"}: docs/ci.md#let-the-workflow-push`;
  const rewrite = access === "push" ? "pushInsteadOf" : "insteadOf";
  return `if Git cannot log in, add your key to the SSH agent, name your own URL with Git's ${rewrite}, or set ${tokenVariable}: docs/gitops.md#credentials`;
}

function isCommitId(text: string): boolean {
  return /^[0-9a-f]{40,64}$/.test(text);
}
