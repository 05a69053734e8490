/** Decides where the workflows of a site belong. GitHub only reads `.github/workflows` at the root of a repository. */

import { existsSync, globSync, readFileSync, realpathSync } from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, join, posix, relative } from "node:path";
import { observe } from "../../model/observation.ts";
import { gitInSite } from "../../util/git.ts";
import { UsageError } from "../command-line/arguments.ts";

export interface WorkflowPlace {
  /** Path of the site in its repository. It is empty at the root. */
  folder: string;
  /** End of the names of the workflows. It is empty for the first site of a repository. */
  suffix: string;
  /** Path of the installed command, relative to the site. */
  program: string;
}

export const atRoot: WorkflowPlace = { folder: "", suffix: "", program: "node_modules/.bin/orrery" };

const workflowFiles = ".github/workflows/orrery-{deploy,nightly,review}*.yml";

/** @throws UsageError if the path of the site has characters that a workflow would interpret */
export async function workflowPlace(given: string): Promise<WorkflowPlace & { root: string }> {
  const site = realPath(given);
  const parents = parentsOf(site);
  const found = parents.find((each) => existsSync(join(each, ".git"))) ?? site;
  const root = found !== site && (await belongsTo(found, site)) ? found : site;
  const folder = relative(root, site);
  if (/["$`\\*?[\]\p{Cc}]|^[!#~\s]/u.test(folder))
    throw new UsageError(
      `cannot write workflows for the folder ${JSON.stringify(folder)}, because GitHub or the shell would interpret its name; rename it`,
    );
  // npm installs the packages of a workspace in a parent folder.
  const programs = parents.slice(0, parents.indexOf(root) + 1).map((each) => join(each, atRoot.program));
  const program = relative(site, programs.find(existsSync) ?? join(site, atRoot.program));
  return { root: folder ? root : given, folder, suffix: suffixFor(root, folder), program };
}

/** Returns what `init` reports about workflows with another place or other names than usual. */
export function placeNotes({ folder, suffix }: WorkflowPlace, site: string): string[] {
  const notes = folder ? [`The workflows are at the root of the repository, and run in ${folder}.`] : [];
  if (suffix) notes.push(`Another site has the usual names, so the environments of this one end with ${suffix}.`);
  const unused = folder ? globSync(workflowFiles, { cwd: site }).sort() : [];
  if (unused.length > 0)
    notes.push(`GitHub never runs these files of the site; copy your changes, and delete them: ${unused.join(", ")}`);
  return notes;
}

/**
 * Returns whether a site is part of a repository. It is not if the repository ignores it, or is the home folder and
 * doesn't track it.
 */
async function belongsTo(root: string, site: string): Promise<boolean> {
  const file = relative(root, join(site, "Pulumi.yaml"));
  const succeeds = async (...args: string[]): Promise<boolean> => {
    const result = await observe(() => gitInSite(root, [...args, "--", file]));
    return result.isKnown && result.value.code === 0;
  };
  return root === realPath(homedir()) ? succeeds("ls-files", "--error-unmatch") : !(await succeeds("check-ignore"));
}

/** A site keeps the names of its workflows, because a second set would deploy its stacks at the same time. */
function suffixFor(root: string, folder: string): string {
  const taken = new Set<string>();
  for (const file of globSync(workflowFiles, { cwd: root }).sort()) {
    const suffix = basename(file, ".yml").replace(/^orrery-(deploy|nightly|review)/, "");
    const text = readFileSync(join(root, file), "utf8");
    const named = [...text.matchAll(/(?:working-directory:|--folder|\bcd) +(?:"(.+?)"|'(.+?)'|(\S+))/g)];
    const folders = named.map((match) => posix.relative("/", `/${match.slice(1).join("")}`)).filter(Boolean);
    const owner = [...folders, ""].find((each) => each === folder || existsSync(join(root, each, "Pulumi.yaml")));
    if (owner === folder) return suffix;
    // Workflows without a site are left from a move. They keep their names, so `init` reports that they differ.
    if (owner !== undefined) taken.add(suffix);
  }
  const name = `-${
    folder
      .toLowerCase()
      .match(/[a-z\d]+/g)
      ?.join("-") ?? "site"
  }`;
  let suffix = "";
  for (let count = 1; taken.has(suffix); count++) suffix = count === 1 ? name : `${name}-${count}`;
  return suffix;
}

/** Resolves the links in a path whose end may not exist yet. */
function realPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(realPath(dirname(path)), basename(path));
}

function parentsOf(path: string): string[] {
  return path === dirname(path) ? [path] : [path, ...parentsOf(dirname(path))];
}
