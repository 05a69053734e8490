import { relative, resolve } from "node:path";
import { annotateProblems } from "../../config/annotations.ts";
import { type Location, locationText, pathInSite } from "../../config/locations.ts";
import { printable } from "../../config/printable.ts";
import { editLinesOf, located, type Problem } from "../../config/problems.ts";
import { counted } from "../../model/counted.ts";
import { messageOf } from "../../model/message.ts";
import { siteFolder } from "../../setup/places.js";
import { useInHints } from "../context/invocation.ts";
import { projectFolder } from "../project/folders.ts";
import { checkProgram, type ProgramFindings } from "./check-program.ts";
import { alwaysSkipped, checkSite, type SiteFindings, type Skipped } from "./check-site.ts";
import { sitesOf } from "./sites.ts";

/** A problem without a location is about a file that does not exist, or cannot be read. */
export interface ValidationMessage extends Partial<Location> {
  message: string;
}

interface Validation {
  /** The stack files that were read. */
  files: string[];
  errors: ValidationMessage[];
  warnings: ValidationMessage[];
  /** Lines to paste into the stack files, which fix some of the errors. @default none */
  fixes?: string[];
  skipped: Skipped[];
}

/** Like {@link validate}, but first runs the program of each site. */
export async function validateWithPrograms(names: readonly string[], folder: string | undefined): Promise<Validation> {
  const programs = new Map<string, ProgramFindings>();
  for (const site of sitesOf(names, folder)) programs.set(site, await checkProgram(resolve(site)));
  return validate(names, folder, programs);
}

/** Checks the whole of each site that the names belong to, because its files depend on each other. */
export function validate(
  names: readonly string[],
  folder: string | undefined,
  programs?: ReadonlyMap<string, ProgramFindings>,
): Validation {
  const result: Validation = { files: [], errors: [], warnings: [], skipped: [] };
  for (const site of sitesOf(names, folder)) {
    // Hints must name any other site than the default one.
    useInHints({ folder: folder ?? (site === siteFolder() ? undefined : relative("", site) || ".") }, ["pulumi"]);
    const { files, errors, warnings, skipped } = findingsIn(site);
    errors.push(...(programs?.get(site)?.errors ?? []));
    warnings.push(...(programs?.get(site)?.warnings ?? []));
    result.files.push(...files.map(pathInSite));
    result.errors.push(...findingsOf(errors));
    result.warnings.push(...findingsOf(warnings));
    const fixes = editLinesOf(errors);
    if (fixes.length > 0) result.fixes = [...(result.fixes ?? []), ...fixes];
    result.skipped.push(...skipped);
    annotateProblems("error", errors);
    annotateProblems("warning", warnings);
  }
  result.skipped.push(...alwaysSkipped);
  return result;
}

function findingsIn(folder: string): SiteFindings {
  try {
    return checkSite(projectFolder({ folder }));
  } catch (error) {
    // For example, a custom add-on that cannot be loaded.
    return { files: [], errors: [{ path: "", message: messageOf(error) }], warnings: [], skipped: [] };
  }
}

/** Returns distinct findings in the order of their files and lines. */
function findingsOf(problems: readonly Problem[]): ValidationMessage[] {
  const all = problems.map(located).map(({ location, message }): ValidationMessage => ({ ...location, message }));
  return [...new Map(all.map((finding) => [findingText(finding), finding])).values()].sort(
    (a, b) =>
      (a.file ?? "").localeCompare(b.file ?? "") || (a.line ?? 0) - (b.line ?? 0) || (a.column ?? 0) - (b.column ?? 0),
  );
}

export function findingText({ file, line = 1, column = 1, message }: ValidationMessage, level?: string): string {
  return printable([file && locationText({ file, line, column }), level, message].filter(Boolean).join(": "));
}

/** Findings have the form of a compiler's messages, which editors can read. */
export function validationText({ files, errors, warnings, fixes = [], skipped }: Validation): string {
  const count = ({ length }: unknown[], noun: string) => (length === 0 ? `no ${noun}s` : counted(length, noun));
  const findings = [
    ...errors.map((finding) => findingText(finding, "error")),
    ...warnings.map((finding) => findingText(finding, "warning")),
  ];
  return [
    ...(findings.length > 0 ? [...findings, ...fixes, ""] : []),
    "Skipped, and left to preview:",
    ...skipped.map(({ stack, reason }) => printable(`  ${stack ? `stack ${stack}: ` : ""}${reason}`)),
    "",
    `Checked ${count(files, "stack file")}: ${count(errors, "error")}, ${count(warnings, "warning")}`,
    "",
  ].join("\n");
}
