import { existsSync, readdirSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { parse } from "yaml";
import { z } from "zod";
import { writeAtomically } from "../../io/write-atomically.ts";
import type { ExportedState } from "./repair.ts";

/**
 * Returns the folder of the file backend that the user is logged in to; undefined for other backends, and if Pulumi has
 * encrypted its credentials.
 * Source: github.com/pulumi/pulumi, v3.259.0: pkg/workspace/creds.go (`GetCurrentCloudURLWithSource`).
 * @param project folder with the project file, which can set the backend
 */
export function backendFolder(project: string): string | undefined {
  const { PULUMI_BACKEND_URL, PULUMI_HOME } = process.env;
  const url =
    PULUMI_BACKEND_URL ||
    contentOf(join(project, "Pulumi.yaml"))?.backend?.url ||
    contentOf(join(PULUMI_HOME || join(homedir(), ".pulumi"), "credentials.json"))?.current;
  const folder = /^file:\/\/([~/][^?]*)/.exec(url ?? "")?.[1]?.replace("~", homedir());
  return folder !== undefined && existsSync(folder) ? folder : undefined;
}

function contentOf(file: string): { backend?: { url?: string }; current?: string } | undefined {
  return existsSync(file) ? parse(readFileSync(file, "utf8")) : undefined;
}

/**
 * Format of the state in the supported versions. Source: github.com/pulumi/pulumi, v3.259.0:
 * sdk/go/common/apitype/history.go.
 */
const checkpointFile = z.object({
  version: z.union([z.literal(3), z.literal(4)]),
  features: z.array(z.string()).optional(),
  checkpoint: z.object({ latest: z.looseObject({}) }),
});

/**
 * Reads a stack's state from the backend's file, in the format of `pulumi stack export`, which takes 250 ms longer.
 * @returns undefined if the file does not exist or has another format; use the engine then
 */
export function stateInFile(folder: string, project: string, stack: string): ExportedState | undefined {
  const file = join(folder, ".pulumi", "stacks", project, `${stack}.json`);
  if (!existsSync(file)) return undefined;
  let content: unknown;
  try {
    content = JSON.parse(readFileSync(file, "utf8"));
  } catch {
    return undefined;
  }
  const parsed = checkpointFile.safeParse(content);
  if (!parsed.success) return undefined;
  const { checkpoint, ...rest } = parsed.data;
  return { ...rest, deployment: checkpoint.latest };
}

/**
 * True if the backend has no file of a stack, compressed or not. Source: github.com/pulumi/pulumi,
 * pkg/backend/diy/store.go: backends of an older format have no folders of projects.
 */
export function isStateMissing(folder: string, project: string, stack: string): boolean {
  const stacks = join(folder, ".pulumi", "stacks");
  const files = [stacks, join(stacks, project)].flatMap((path) => (existsSync(path) ? readdirSync(path) : []));
  return !files.some((file) => file.startsWith(`${stack}.json`));
}

const tagsFile = z.object({ version: z.literal(1), tags: z.record(z.string(), z.string()) });

/**
 * Reads the tags of a stack from the backend's file; empty if it has another format.
 * Source: github.com/pulumi/pulumi, v3.259.0: pkg/backend/diy/stack_tags.go.
 */
export function tagsInFile(folder: string, project: string, stack: string): Record<string, string> {
  return readTags(tagsPath(folder, project, stack)) ?? {};
}

/**
 * Writes a tag to the backend's file, like `pulumi stack tag set`, which takes 250 ms longer.
 * @param value undefined removes the tag
 * @returns false if the backend has another format; use the engine then
 */
export function setTagInFile(
  folder: string,
  project: string,
  stack: string,
  [name, value]: [string, string | undefined],
): boolean {
  const path = tagsPath(folder, project, stack);
  const tags = existsSync(dirname(path)) ? readTags(path) : undefined;
  if (!tags) return false;
  writeAtomically(path, JSON.stringify({ version: 1, tags: { ...tags, [name]: value } }), 0o600);
  return true;
}

function tagsPath(folder: string, project: string, stack: string): string {
  return join(folder, ".pulumi", "stacks", project, `${stack}.pulumi-tags`);
}

function readTags(path: string): Record<string, string> | undefined {
  if (!existsSync(path)) return {};
  return tagsFile.safeParse(JSON.parse(readFileSync(path, "utf8"))).data?.tags;
}
