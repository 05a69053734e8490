/** HTML in which every interpolated value is text, unless it is HTML itself. */
import { printable } from "../../config/printable.ts";
import { counted } from "../../model/counted.ts";

export class Html {
  readonly source: string;

  constructor(source: string) {
    this.source = source;
  }
}

export type Content = Html | string | number | false | undefined | readonly Content[];

/** Line breaks in the template are removed with their indentation. Attribute values must be in double quotes. */
export function html(parts: TemplateStringsArray, ...values: Content[]): Html {
  return new Html(parts.map((part, index) => part.replace(/\n\s*/g, "") + sourceOf(values[index])).join(""));
}

function sourceOf(value: Content): string {
  if (value === undefined || value === false) return "";
  if (value instanceof Html) return value.source;
  if (typeof value === "object") return value.map(sourceOf).join("");
  return printable(String(value)).replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
}

/** Severity, which is also a CSS class. Each has its own symbol, so that color is not the only sign. */
export type Level = "ok" | "info" | "warn" | "bad" | "none";

export function badge(level: Level, text: Content): Html {
  return html`<span class="is ${level}">${text}</span>`;
}

/** Returns a message in which the words in backticks are code. */
export function message(text: string): Content {
  return text.split(/`([^`]+)`/).map((part, index) => (index % 2 === 1 ? html`<code>${part}</code>` : part));
}

export function lines(values: readonly Content[]): Content {
  return values.map((value, index) => [index > 0 && html`<br>`, value]);
}

/** Returns a table whose rows become blocks on a phone. The style sheet then needs the headings as variables. */
export function table(name: string, headings: readonly string[], rows: Content): Html {
  const labels = headings.map((heading, index) => `--h${index + 1}:'${heading}'`).join(";");
  return html`<table class="${name}" style="${labels}">
    <thead><tr>${headings.map((heading) => html`<th scope="col">${heading}</th>`)}</tr></thead>
    <tbody>${rows}</tbody>
  </table>`;
}

/** Returns the ID of an element; different names give different IDs. */
export function idOf(...names: string[]): string {
  return names.map((name) => name.replace(/[^A-Za-z0-9-]/g, (each) => `_${each.charCodeAt(0)}_`)).join(".");
}

export function gib(memoryMiB: number): string {
  const value = memoryMiB / 1024;
  return String(value < 100 ? Math.round(value * 10) / 10 : Math.round(value));
}

/** Rounds a time span down: `5 hours`, `12 days`. */
export function span(ms: number): string {
  const minutes = Math.max(0, Math.floor(ms / 60_000));
  if (minutes < 120) return counted(minutes, "minute");
  return minutes < 48 * 60 ? counted(Math.floor(minutes / 60), "hour") : counted(Math.floor(minutes / 1440), "day");
}
