import { existsSync } from "node:fs";
import { join } from "node:path";
import { readYamlFile } from "../../config/check-file.ts";
import { ConfigError } from "../../config/problems.ts";
import { withRecentResults } from "../../config/recent-results.ts";
import { readYaml } from "../../config/yaml-text.ts";

const readProjectFile = withRecentResults(readYaml);

/**
 * Returns the content of a project's `Pulumi.yaml`; nothing if the folder only has stack files.
 * @throws ConfigError if it is not valid YAML
 */
export function projectSettings(project: string): {
  name?: unknown;
  main?: unknown;
  backend?: { url?: unknown };
  options?: { refresh?: unknown };
} {
  const file = "Pulumi.yaml";
  if (!existsSync(join(project, file))) return {};
  const { text, problem = "" } = readYamlFile(join(project, file));
  if (text === undefined) throw new ConfigError([{ file, path: "", message: problem }]);
  const { content, problems } = readProjectFile(text);
  if (problems.length > 0) throw new ConfigError(problems.map((problem) => ({ file, ...problem })));
  return content ?? {};
}
