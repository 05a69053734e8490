/** Removes secrets from texts that other programs have written. */

import { canContainSecret } from "./secret-names.ts";
import { redacted } from "./secret-text.ts";

const mark = "[secret]";

/**
 * Minimum length of a secret's line to be hidden on its own. Shorter ones, such as `kind: Secret`, occur elsewhere too.
 */
const shortestPart = 16;

/** Patterns that recognize secrets whose values Orrery does not know. */
const forms = [
  /-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----[\s\S]*?(-----END [A-Z0-9 ]*-----|$)/g,
  // PEM in base64, JSON web tokens, and the tokens with which nodes join.
  /LS0tLS1CRUdJTi[\w+/=]+|\beyJ[\w-]{8,}\.[\w.-]+|\b[a-z0-9]{6}\.[a-z0-9]{16}\b/g,
  // The user and the query of a URL, and a machine configuration in the kernel arguments, which the kernel logs.
  /(?<=https?:\/\/)[^\s/"]+(?=@)|(?<=talos\.config\.(inline|early)=)\S+/g,
  /(?<=https?:\/\/[^\s"?]+\?)[^\s"]+/g,
  /(?<=\b(Bearer|Basic) )[\w.~+/=-]{8,}/g,
];

/** A name in a command line, a log line or JSON, followed by its value. A value can contain the next name. */
const assignments = /(?<![\w.-])([\w.-]+)(?:=(?=(\\?"[^"\n]*"|[^\s&"]+))|\\?": ?\\?"(?=([^"\n]+)))/g;

interface RedactorOptions {
  /** Minimum length of a secret's line to be hidden without the other lines. @default 16 */
  shortestLine?: number;
  /** Returns whether an assignment stays although its name indicates a secret. @default none does */
  isPlain?: (name: string, value: string) => boolean;
}

/** Returns a function that replaces these secrets, their encodings, and all text that looks like a secret. */
export function redactor(secrets: Iterable<string>, options: RedactorOptions = {}): (text: string) => string {
  const parts = [...new Set(secrets)].flatMap((secret) => partsOf(secret, options));
  const known = new Set(parts.flatMap(encodingsOf));
  return (text) => without(text, known, options).split("\n").map(redacted).join("\n");
}

/** Replaces the secrets in a text. It finds all their positions first, because secrets can overlap. */
function without(text: string, known: ReadonlySet<string>, { isPlain }: RedactorOptions): string {
  const places = forms.flatMap((form) =>
    [...text.matchAll(form)].map(({ 0: found, index }): [number, number] => [index, index + found.length]),
  );
  for (const secret of known) {
    for (let at = text.indexOf(secret); at >= 0; at = text.indexOf(secret, at + 1)) {
      places.push([at, at + secret.length]);
    }
  }
  for (const { 0: start, 1: name = "", 2: plain, 3: quoted = "", index } of text.matchAll(assignments)) {
    // A name that ends in `key` only counts in `name=value`, because taints and selectors in JSON also have a `key`.
    if (!canContainSecret(name) && !(plain && /key$/i.test(name))) continue;
    if (isPlain?.(name, plain ?? quoted)) continue;
    places.push([index + start.length, index + start.length + (plain ?? quoted).length]);
  }
  let [result, done] = ["", 0];
  for (const [start, end] of places.concat(placesInBase64(text, known)).sort(([a], [b]) => a - b)) {
    if (start >= done) result += text.slice(done, start) + mark;
    done = Math.max(done, end);
  }
  return result + text.slice(done);
}

/** Finds the words in base64 that contain a secret, which can also be quoted or encoded there. */
function placesInBase64(text: string, known: ReadonlySet<string>): [number, number][] {
  const words = [...text.matchAll(/[A-Za-z0-9+/]{8,}={0,2}/g)];
  const decoded = words.map(([word]) => Buffer.from(word, "base64").toString());
  const all = decoded.join("");
  const present = [...known].filter((secret) => secret.length >= 4 && all.includes(secret));
  return words
    .filter((_, at) => present.some((secret) => decoded[at]?.includes(secret)))
    .map(({ 0: word, index }) => [index, index + word.length]);
}

/** Returns a secret, the text that it encodes, their lines, and the values that these lines assign. */
function partsOf(secret: string, { shortestLine = shortestPart }: RedactorOptions): string[] {
  const decoded = Buffer.from(secret, "base64").toString();
  const texts = /^[ -~\r\n]{8,}$/.test(decoded) ? [secret, decoded] : [secret];
  // The first line of a PEM block must stay, so that unknown keys are recognized.
  const lines = texts.flatMap((text) => text.split("\n")).filter((line) => !/^-----[\w ]+-----$/.test(line.trim()));
  const values = lines.map((line) => line.replace(/^.*?(=|: )["']?|["']?,?\s*$/g, ""));
  return [
    ...texts,
    ...texts.map((text) => text.trim()),
    ...lines.map((line) => line.trim()).filter(({ length }) => length >= shortestLine),
    ...values.filter(({ length }) => length >= shortestPart),
  ].filter((part) => part.trim() !== "");
}

function encodingsOf(text: string): string[] {
  const bytes = Buffer.from(text);
  // Inside a longer text, base64 has three alignments. The characters at both ends also depend on the neighbors.
  const base64 = [0, 1, 2].map((shift) =>
    Buffer.concat([Buffer.alloc(shift), bytes])
      .toString("base64")
      .slice(Math.ceil((shift * 4) / 3), Math.floor(((shift + bytes.length) * 4) / 3)),
  );
  const json = JSON.stringify(text).slice(1, -1);
  const jsonOfGo = json.replace(/[<>&]/g, (each) => `\\u00${each.charCodeAt(0).toString(16)}`);
  const binary = [...base64, bytes.toString("hex")].filter(({ length }) => length >= 6);
  const inUrl = encodeURIComponent(text.toWellFormed());
  const quoted = [json, jsonOfGo, JSON.stringify(json).slice(1, -1), text.replaceAll("'", "''")];
  // Trimmed, so that the line break after a secret stays in a log.
  const texts = [text, ...quoted, inUrl, inUrl.replaceAll("%20", "+")].map((each) => each.trim());
  return [...texts, bytes.toString("base64"), ...binary];
}
