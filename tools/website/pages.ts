/** Copies the manual, and everything in the repository that it links to, into the folders that Starlight reads. */
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, extname, join, relative, resolve } from "node:path";
import type { Image, Link, Nodes } from "mdast";
import { fromMarkdown } from "mdast-util-from-markdown";
import { gitSync } from "../../src/util/git.ts";
import { addressOf, isImage, root, slugOf } from "./addresses.ts";
import { homePage } from "./home.ts";
import { withSearchWeights } from "./search.ts";
import { indexFile } from "./sidebar.ts";

interface Page {
  title: string;
  text: string;
  /** Whether the search finds the page. */
  pagefind: boolean;
}

/** Adds a file to the website, and returns its address. */
type Include = (file: string) => string;

const firstHeading = /^# (.*)/m;

export function writePages(): void {
  const [pages, images] = [join(import.meta.dirname, "src/content/docs"), join(import.meta.dirname, "public")];
  for (const folder of [pages, images]) rmSync(folder, { recursive: true, force: true });
  cpSync(join(import.meta.dirname, "src/favicon.svg"), join(images, "favicon.svg"));

  const files = new Set(globSync("docs/**/*.md", { cwd: root }));
  const include: Include = (file) => {
    // The check of the finished website reports the links to other files.
    if (!file.startsWith("..") && existsSync(join(root, file))) files.add(file);
    return addressOf(file);
  };
  const home = homePage();
  writePage(join(pages, "index.md"), { ...home, text: withAddresses(home.text, "README.md", include) });
  // The loop also visits the files that are added while it runs.
  for (const file of files) {
    if (isImage(file)) cpSync(join(root, file), join(images, file));
    else writePage(join(pages, `${slugOf(file)}.md`), pageOf(file, include));
  }
}

function writePage(target: string, { text, ...frontMatter }: { text: string }): void {
  mkdirSync(dirname(target), { recursive: true });
  writeFileSync(target, `---\n${JSON.stringify(frontMatter)}\n---\n${text}\n`);
}

function pageOf(file: string, include: Include): Page {
  if (statSync(join(root, file)).isDirectory()) return { title: file, text: listOf(file, include), pagefind: false };
  const source = readFileSync(join(root, file), "utf8");
  if (!file.endsWith(".md")) {
    const fence = "`".repeat(10);
    return { title: file, text: `${fence}${extname(file).slice(1) || "text"}\n${source}\n${fence}`, pagefind: false };
  }
  const [heading = "", title = file] = firstHeading.exec(source) ?? [];
  let text = withAddresses(source.replace(heading, ""), file, include);
  // GitHub shows the files of an example next to its README.
  if (file.startsWith("examples/")) text += `\n## All files\n\n${listOf(dirname(file), include)}`;
  const pagefind = ![indexFile, "CHANGELOG.md"].includes(file);
  return { title: title.replaceAll("`", ""), text: withSearchWeights(text, file), pagefind };
}

/** Only lists what Git tracks, so that the credentials and states of a deployed example are never published. */
function listOf(folder: string, include: Include): string {
  const files = gitSync(["-C", root, "ls-files", "-z", "--", folder]).toString().split("\0");
  return files
    .filter(Boolean)
    .map((file) => `- [\`${relative(folder, file)}\`](${include(file)})`)
    .join("\n");
}

function titleOf(file: string): string | undefined {
  if (!file.endsWith(".md") || !existsSync(join(root, file))) return undefined;
  return firstHeading.exec(readFileSync(join(root, file), "utf8"))?.[1];
}

function linksIn(node: Nodes): (Link | Image)[] {
  const inner = "children" in node ? node.children.flatMap(linksIn) : [];
  return node.type === "link" || node.type === "image" ? [...inner, node] : inner;
}

/** Replaces the links to files, from last to first so that the positions stay valid. */
function withAddresses(markdown: string, file: string, include: Include): string {
  return linksIn(fromMarkdown(markdown)).reduceRight((text, { url, position }) => {
    const [path = ""] = url.split("#");
    if (path === "" || URL.canParse(url)) return text;
    const start = text.lastIndexOf(`](${url}`, position?.end.offset) + "](".length;
    const target = relative(root, resolve(root, dirname(file), path));
    // Readers of the website know a page by its title, and not by the name of its file.
    const label = `[${path}](`;
    const before = text.slice(0, start);
    const title = before.endsWith(label) ? titleOf(target) : undefined;
    const opening = title ? `${before.slice(0, -label.length)}[${title}](` : before;
    return opening + include(target) + text.slice(start + path.length);
  }, markdown);
}
