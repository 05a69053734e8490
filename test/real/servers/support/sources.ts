import { mkdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { download } from "../../../../machines/tools/download.ts";
import type { Servers } from "../servers.ts";
import { localSource } from "./controllers.ts";

/** Returns the folder of a repository on GitHub: the local source `<name>-<tag>`, or a download. */
export async function sourceOf(servers: Servers, repository: string, tag: string): Promise<string> {
  const name = `${basename(repository)}-${tag}`;
  const local = localSource(name);
  if (local) return local;
  const folder = join(servers.folder, name);
  mkdirSync(folder);
  writeFileSync(`${folder}.tgz`, await download(`https://codeload.github.com/${repository}/tar.gz/refs/tags/${tag}`));
  servers.run(["tar", "-xf", `${folder}.tgz`, "-C", folder, "--strip-components=1"]);
  return folder;
}
