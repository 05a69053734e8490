/** Checks regular expressions for programs in Go. Source: github.com/google/re2/wiki/Syntax. */
import { messageOf } from "../model/message.ts";
import type { Problem } from "./addon.ts";

/** Quoted text, escapes, character classes, the starts of special groups, counts, and anchors. */
const special =
  /\\Q.*?(?:\\E|$)|\\[pPx]\{[^}]*\}|\\[0-7]{2}|\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]\\])*\]|\(\?(?:[imsU-]*[:)]|P?<\w+>|<?[=!])|\{0\d|,0\d|[$^]/gs;

/** @param value of the setting, if the expression is only a part of it */
export function expressionProblems(path: string, expression: string, value = expression): Problem[] {
  try {
    RegExp(expression.replace(special, inJavaScript));
    return [];
  } catch (error) {
    const reason = messageOf(error).replace(/^.*: /s, "").toLowerCase();
    const hint = reason === "nothing to repeat" ? { hint: "write .* for any text" } : {};
    const message = `has an invalid regular expression: ${reason}`;
    return [{ path, value, message, allowed: "the syntax of RE2", ...hint }];
  }
}

/**
 * Converts a token of RE2 into one that JavaScript parses with the same structure. The meaning can differ, because only
 * the syntax is checked.
 * @throws Error if RE2 does not support the token
 */
function inJavaScript(token: string): string {
  if (/^\(\?<?[=!]/.test(token)) throw new Error("lookahead and lookbehind are not supported");
  if (/^\\(?![afnrtvxAbBzdDsSwWpPQC])[1-9A-Za-z]$/.test(token)) throw new Error("unsupported escape or backreference");
  if (/^\(.*[:>]$/.test(token)) return "(";
  return /^\[[\w-]+\]$/.test(token) ? token : "x";
}
