/** Breaks a line after commas, so that its parts are at most `width` long. A longer item stays whole. */
export function wrapList(list: string, width: number): string[] {
  const [first = "", ...items] = list.split(/(?<=,) /);
  const lines = [first];
  for (const item of items) {
    const last = lines.at(-1) ?? "";
    if (last.length + item.length < width) lines[lines.length - 1] = `${last} ${item}`;
    else lines.push(item);
  }
  return lines;
}

/** Wraps the lines of a plan whose lists grow with the site, and indents the rest of each. Short lines stay whole. */
export function wrapLongLists(text: string): string {
  return text.replace(/^(?=.{240})( *)(.*)$/gm, (_, indent: string, list: string) =>
    wrapList(list, 110)
      .map((part, index) => `${indent}${index > 0 ? "    " : ""}${part}`)
      .join("\n"),
  );
}
