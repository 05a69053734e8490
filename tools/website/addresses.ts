/** Maps the files of the repository to their addresses on the website. */
import { resolve } from "node:path";
import { indexFile } from "./sidebar.ts";

export const root: string = resolve(import.meta.dirname, "../..");

const configured = process.env.WEBSITE_URL;
if (configured && !URL.canParse(configured)) {
  console.error(`error: WEBSITE_URL is "${configured}"; use a whole address, such as https://example.com/orrery`);
  process.exit(2);
}
export const publicUrl: URL | undefined = configured ? new URL(configured) : undefined;
export const base: string = (publicUrl?.pathname ?? "").replace(/\/?$/, "/");

export const isImage = (file: string): boolean => /\.(png|svg)$/.test(file);

export function slugOf(file: string): string {
  if (file === indexFile) return "contents";
  if (file === "README.md") return "overview";
  const path = file.endsWith(".md") ? file.replace(/^docs\/|(\/README)?\.md$/g, "") : `files/${file}`;
  // Without dots, because Astro and web servers hide names such as .github, and take others for files.
  return path.replaceAll(".", "-").toLowerCase();
}

export function addressOf(file: string): string {
  return isImage(file) ? `${base}${file}` : `${base}${slugOf(file)}/`;
}
