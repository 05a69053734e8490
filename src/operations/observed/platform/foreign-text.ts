/** Makes events, conditions and logs safe to print. Any program in the cluster can have written them. */
import { stripVTControlCharacters } from "node:util";
import { redactor } from "../../../config/redaction.ts";
import { endsWithSecretName } from "../../../config/secret-names.ts";

const [reasonLength, lineLength, logLines] = [700, 240, 5];

interface ForeignText {
  line: (text: string) => string;
  /** Returns the last lines. */
  log: (lines: readonly string[]) => string[];
}

/**
 * Returns functions that remove control characters, then hide secrets, then shorten the text. In another order, a
 * secret that is split by a control character or cut off would not be recognized.
 */
export function foreignText(secrets: readonly string[] = []): ForeignText {
  const redact = redactor(secrets);
  const clean = (text: string): string =>
    redact(stripVTControlCharacters(text).replace(/[^\P{Cc}\n\t]|\p{Cf}/gu, ""))
      // Break up `<{%`, which Pulumi reads as a color code, and `##[`, which GitHub Actions reads as a command.
      .replaceAll("<{%", "<{ %")
      .replaceAll("##[", "## [");
  return {
    line: (text) => shortened(clean(text), reasonLength),
    log: (lines) =>
      clean(lines.join("\n"))
        .split("\n")
        .filter((line) => line.trim() !== "")
        .slice(-logLines)
        .map((line) => shortened(withoutSettings(line), lineLength)),
  };
}

/** Hides secrets in a log line: values as in `password: abc`, and base64 lines, which can be part of a private key. */
function withoutSettings(line: string): string {
  if (/^\s*[A-Za-z0-9+/=]{40,}\s*$/.test(line)) return "[secret]";
  const found = [...line.matchAll(/(?<![\w.-])([\w.-]+)'?(?:: ?| = )/g)].find(([, key = ""]) =>
    endsWithSecretName(key),
  );
  return found ? `${line.slice(0, found.index)}${found[0]}[secret]` : line;
}

/** Keeps both ends, because a wrapped error has its cause last. */
function shortened(text: string, length: number): string {
  const line = text.replace(/\s+/g, " ").trim();
  return line.length > length ? `${line.slice(0, length / 2)} ... ${line.slice(-length / 2)}`.toWellFormed() : line;
}
