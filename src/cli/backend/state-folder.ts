/**
 * Reads a file backend without the Pulumi CLI, which takes 0.2 seconds to start. Only the CLI writes to it. Every method
 * returns undefined if it finds anything unexpected, and the caller then asks the CLI.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/backend/diy (`ExportDeployment`, `stackPath`, `loadStackTags`, `stackLockDir`,
 * `addToHistory`).
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { homedir, userInfo } from "node:os";
import { join } from "node:path";
import { projectSettings } from "../project/project-settings.ts";
import type { ExportedState } from "../state/format.ts";
import { fileBackend } from "./cli.ts";
import { backendUrl } from "./login.ts";

/** Parameters of a backend's URL that do not change where its files are. */
const knownParameters = ["metadata", "no_tmp_dir", "create_dir"];

/** An operation in the history of a stack. */
export interface HistoryEntry {
  /** `update`, `refresh`, `destroy` and others. */
  kind: string;
  /** `succeeded`, `failed` or `in-progress`. */
  result: string;
}

/** Number of operations in which the last `up` is searched. */
export const recentOperations = 10;

/** @param history newest first */
export function hasFailedUp(history: readonly HistoryEntry[] = []): boolean {
  return history.find(({ kind }) => kind === "update")?.result === "failed";
}

export class StateFolder {
  private readonly stacks: string;
  private readonly histories: string;
  private readonly locks: string;

  private constructor(root: string, project: string) {
    this.stacks = join(root, "stacks", project);
    this.histories = join(root, "history", project);
    this.locks = join(root, "locks", "organization", project);
  }

  /**
   * Returns the folder that the CLI would use.
   * @param cwd working directory of the CLI, with the project file
   */
  static find(cwd: string, env: NodeJS.ProcessEnv): StateFolder | undefined {
    return attempt(() => {
      const url = backendUrl(cwd, env);
      const backend = fileBackend(url, cwd);
      if (!backend) return undefined;
      if ([...new URLSearchParams(backend.query).keys()].some((key) => !knownParameters.includes(key)))
        return undefined;
      // The CLI takes the home folder from the user's account, and not from the environment.
      if (url?.startsWith("file://~") && homedir() !== userInfo().homedir) return undefined;
      const root = join(backend.folder, ".pulumi");
      if (readFileSync(join(root, "meta.yaml"), "utf8").trim() !== "version: 1") return undefined;
      return new StateFolder(root, String(projectSettings(cwd).name));
    });
  }

  /** Returns the same as `pulumi stack export`. */
  state(stack: string): ExportedState | undefined {
    const file = join(this.stacks, `${stack}.json`);
    if ([".gz", ".zst"].some((ending) => existsSync(file + ending))) return undefined;
    return attempt(() => {
      const { version, features, checkpoint } = JSON.parse(readFileSync(file, "utf8"));
      if (![3, 4].includes(version) || !checkpoint.latest) return undefined;
      return { version, ...(features?.length > 0 ? { features } : {}), deployment: checkpoint.latest };
    });
  }

  /** Returns the names that `pulumi stack ls` lists. */
  names(): string[] | undefined {
    return attempt(() => {
      const files = readdirSync(this.stacks).filter((name) => !/\.(attrs|bak|pulumi-tags|tmp)$/.test(name));
      const names = files.map((name) => name.replace(/\.json$/, "")).sort();
      // The CLI decides about compressed, empty and damaged states.
      return names.every((name) => this.state(name)) ? names : undefined;
    });
  }

  /** Returns whether the project's folder can be read, and has no file of the stack. */
  lacks(stack: string): boolean | undefined {
    // The CLI also accepts names with an organization, and some file systems ignore the case.
    if (!/^[a-z0-9-]+$/.test(stack)) return undefined;
    return attempt(() => !readdirSync(this.stacks).some((name) => name.toLowerCase().startsWith(`${stack}.`)));
  }

  /** Returns the same as `pulumi stack tag ls`. */
  tags(stack: string): Record<string, string> | undefined {
    return attempt(() => {
      const { version, tags } = JSON.parse(readFileSync(join(this.stacks, `${stack}.pulumi-tags`), "utf8"));
      return version === 1 ? tags : undefined;
    });
  }

  /** Returns the same as `pulumi stack history`: the newest operation is first. */
  history(stack: string, count: number): HistoryEntry[] | undefined {
    const folder = join(this.histories, stack);
    return attempt(() => {
      const files = readdirSync(folder).filter((name) => name.includes(".history.") && !name.endsWith(".attrs"));
      const newest = files.sort().reverse().slice(0, count);
      return newest.map((name) => JSON.parse(readFileSync(join(folder, name), "utf8")));
    });
  }

  /** Returns whether a running or a killed process has a lock of the stack. */
  isLocked(stack: string): boolean | undefined {
    // The first operation creates the folder, and none deletes it.
    return attempt(() => readdirSync(join(this.locks, stack)).length > 0);
  }
}

function attempt<T>(read: () => T | undefined): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
