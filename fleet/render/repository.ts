/** A temporary clone of the repository that a cluster's Argo CD or Flux reads. The user's checkout is never changed. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { AddonPlan, KubernetesObject } from "../../catalogue/addon.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { repositoryName } from "../../facts/repository-name.ts";
import { configOptions, gitInClone, keepLineEndings } from "../../machines/tools/git.ts";
import { withPrivateFolder } from "../../machines/tools/private-folder.ts";

export interface Remote {
  url: string;
  /** `HEAD` is the default branch. */
  branch: string;
}

/** New texts by path in the repository. Undefined deletes a file. */
export type FileChanges = ReadonlyMap<string, string | undefined>;

const tokenVariable = "ORRERY_GIT_TOKEN";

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

/** Returns what an Application, an ApplicationSet or a GitRepository reads. */
export function remoteIn({ spec }: KubernetesObject): Remote | undefined {
  const source = valueAt(spec, ["source"]) ?? valueAt(spec, ["template", "spec", "source"]);
  const url = valueAt(source, ["repoURL"]) ?? valueAt(spec, ["url"]);
  const branch = valueAt(source, ["targetRevision"]) ?? valueAt(spec, ["ref", "branch"]);
  return typeof url === "string" && typeof branch === "string" ? { url, branch } : undefined;
}

/** Runs `work` with a clone, and deletes that afterwards. @throws Error if the repository cannot be read */
export function withClone<T>(remote: Remote, work: (clone: Clone) => Promise<T>): Promise<T> {
  return withPrivateFolder(async (_, folder) => work(await Clone.open(remote, folder)));
}

export class Clone {
  readonly folder: string;
  readonly name: string;
  readonly remote: Remote;
  private readonly address: string;
  /** Undefined if the cluster follows a tag or a commit. */
  private ref?: string;
  /** The commit that the cluster should apply. Undefined while the branch does not exist. */
  head?: string;

  private constructor(remote: Remote, folder: string, address: string) {
    this.remote = remote;
    this.folder = folder;
    this.address = address;
    this.name = repositoryName(remote.url);
  }

  static async open(remote: Remote, folder: string): Promise<Clone> {
    const clone = new Clone(remote, folder, await addressOf(remote.url));
    await clone.git("init", "--quiet");
    keepLineEndings(folder);
    clone.head = await clone.fetchNewest();
    if (clone.head) await clone.git("reset", "--quiet", "--hard", clone.head);
    return clone;
  }

  /** Checks with a dry run that the credentials may push. Branch protection can still reject the real push. */
  async requireWritable(): Promise<void> {
    if (!this.ref)
      throw new Error(
        `cannot push to ${this.name}: the cluster follows ${this.remote.branch}, which is not a branch; name a branch, or run \`up\` without --push`,
      );
    if (this.head) await this.git("push", "--dry-run", "--force", this.address, `${this.head}:${this.ref}`);
  }

  /**
   * Adds one commit to the branch, after those that others have pushed meanwhile.
   * @param folders that no other commit may have changed, because the guards have checked their earlier files
   */
  async push(changes: FileChanges, message: string, folders: readonly string[]): Promise<string> {
    for (let attempt = 1; ; attempt += 1) {
      const commit = await this.commit(changes, message);
      try {
        await this.git("push", "--quiet", this.address, `${commit}:${this.ref}`);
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
    const other = await list(commit).catch(async () => list(await this.fetch(commit)));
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
    const isKnown = await this.git("-c", "user.useConfigOnly=true", "var", "GIT_COMMITTER_IDENT").catch(() => "");
    const author = isKnown ? [] : ["-c", "user.name=Orrery", "-c", "user.email=orrery@localhost"];
    const signs = await this.git("config", "--type=bool", "--default=false", "commit.gpgSign");
    const options = [...(this.head ? ["-p", this.head] : []), ...(signs === "true" ? ["-S"] : [])];
    return this.git(...author, "commit-tree", ...options, "-m", message, await this.git("write-tree"));
  }

  private async fetchNewest(): Promise<string | undefined> {
    const branch = this.remote.branch.replace(/^refs\/(heads|tags)\//, "");
    if (isCommitId(branch)) return this.fetch(branch);
    const [ref, tag] = [branch === "HEAD" ? branch : `refs/heads/${branch}`, `refs/tags/${branch}`];
    const listed = await this.git("ls-remote", "--symref", this.address, ref, tag);
    const has = (name: string): boolean => listed.split(/\s/).includes(name);
    if (!has(ref) && has(tag)) return this.fetch(tag);
    // An empty repository does not name its default branch.
    this.ref = ref === "HEAD" ? (/^ref: (\S+)\tHEAD$/m.exec(listed)?.[1] ?? "refs/heads/main") : ref;
    return has(ref) ? this.fetch(ref) : undefined;
  }

  private async fetch(revision: string): Promise<string> {
    await this.git("fetch", "--quiet", "--depth=1", this.address, revision);
    return this.git("rev-parse", "FETCH_HEAD^{commit}");
  }

  private async git(...args: string[]): Promise<string> {
    // The token stays out of arguments and files.
    const token = tokenVariableFor(this.name);
    const helper = `!f() { echo username=x-access-token; echo "password=$${token}"; }; f`;
    const login = token ? ["credential.helper=", `credential.helper=${helper}`] : [];
    const timeoutSeconds = args[0] === "ls-remote" ? 30 : 300;
    const { code, stdout, stderr } = await gitInClone(this.folder, [...configOptions(...login), ...args], {
      timeoutSeconds,
    });
    if (code === 0) return stdout.trim();
    const reason = stderr
      .replace(/\/\/[^/\s]*@/g, "//")
      .replace(/\s+/g, " ")
      .trim();
    const [action, access] = args[0] === "push" ? ["push to", "push to this branch"] : ["read", "read it"];
    throw new Error(
      `cannot ${action} ${this.name}: ${reason}; give Git or ${tokenVariable} credentials that may ${access}: docs/ci.md#let-the-workflow-push`,
    );
  }
}

/**
 * Returns the name of the environment variable with the token for a repository. `GITHUB_TOKEN` is only used for the
 * job's own repository, so that it is never sent to another server.
 */
export function tokenVariableFor(repository: string, env: NodeJS.ProcessEnv = process.env): string | undefined {
  if (env[tokenVariable]) return tokenVariable;
  const isOwn = repository === repositoryName(`${env.GITHUB_SERVER_URL}/${env.GITHUB_REPOSITORY}`);
  return isOwn && env.GITHUB_TOKEN ? "GITHUB_TOKEN" : undefined;
}

function isCommitId(text: string): boolean {
  return /^[0-9a-f]{40,64}$/.test(text);
}

/** A run in the lab must never reach the real repository. */
async function addressOf(url: string): Promise<string> {
  const lab = process.env.ORRERY_LAB_REPOSITORIES;
  if (lab) return new (await import("../../lab/git/repositories.ts")).Repositories(lab).create(url);
  // SSH cannot use a token.
  return tokenVariableFor(repositoryName(url)) && /^(ssh:|git@)/.test(url) ? `https://${repositoryName(url)}.git` : url;
}
