import { isAbsolute, join, relative, resolve, sep } from "node:path";
import { readText } from "../../config/text-file.ts";

/** Returns why `npm ci` would not find Orrery on another machine; undefined if its source is remote, or in the site. */
export function localPackageProblem(folder: string): { message: string; hint: string } | undefined {
  const spec = sourceOfOrrery(folder);
  const path = /^(file:|[./~])/.test(spec) ? spec.replace(/^file:/, "") : "";
  const isOutside =
    isAbsolute(path) || ["..", "~"].includes(relative(folder, resolve(folder, path)).split(sep)[0] ?? "");
  if (!isOutside && !spec.startsWith("git+file:")) return undefined;
  return {
    message: `package.json installs Orrery from ${spec}, so \`npm ci\` fails for colleagues and in CI unless they have that path`,
    hint: "put the package into vendor/: node_modules/orrery/docs/site.md#installation",
  };
}

/** Is empty for a folder without a valid `package.json`. */
function sourceOfOrrery(folder: string): string {
  try {
    const { dependencies, devDependencies } = JSON.parse(readText(join(folder, "package.json")));
    return String(dependencies?.orrery ?? devDependencies?.orrery ?? "");
  } catch {
    return "";
  }
}
