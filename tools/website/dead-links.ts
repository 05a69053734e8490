import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Returns the links of a built website whose file or anchor is missing. `base` is its path on the web server. */
export function deadLinks(folder: string, base: string): string[] {
  const pages = new Map(
    globSync("**/*.html", { cwd: folder }).map((page) => [page, readFileSync(join(folder, page), "utf8")]),
  );
  const exists = ({ pathname, hash }: URL): boolean => {
    if (!pathname.startsWith(base)) return false;
    const file = decodeURIComponent(pathname).replace(/\/$/, "/index.html").slice(base.length);
    if (hash === "") return existsSync(join(folder, file));
    return pages.get(file)?.includes(` id="${decodeURIComponent(hash.slice(1))}"`) ?? false;
  };
  return [...pages].flatMap(([page, html]) =>
    [...html.matchAll(/<(?:a|img|link|script)\b[^>]*? (?:href|src)="([^"]+)"/g)]
      .map(([, link = ""]) => link)
      .filter((link) => !URL.canParse(link) && !exists(new URL(link, `file://${base}${page}`)))
      .map((link) => `${page}: ${link}`),
  );
}
