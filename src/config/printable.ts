/** Control characters except the line feed, and the characters that reverse the direction of the following text. */
const commands = /[^\P{Cc}\n]|[\u202a-\u202e\u2066-\u2069]/gu;

/** Returns a text that a terminal shows as it is: control characters become escapes such as `\u001b`. */
export function printable(text: string): string {
  return text.replace(commands, (character) =>
    character === "\t" ? " " : `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
