/**
 * The subset of Go templates and Sprig that this project's Sveltos templates use.
 * Source: pkg.go.dev/text/template; github.com/Masterminds/sprig v3 (dig, dict, fail, has, list, splitList); Sveltos sets
 * `missingkey=error`.
 */
import { isRecord } from "../../protocol/properties.ts";

const action = /\{\{(-?)\s*(.*?)\s*(-?)\}\}/s;
const token = /\s*(?:"((?:[^"\\]|\\.)*)"|(\d+)|(\$\w+)|((?:\.\w+)+)|([a-zA-Z]\w*)|([()]))/y;

const functions: Record<string, (...args: unknown[]) => unknown> = {
  dict: () => ({}),
  list: (...items) => items,
  has: (item, list) => (list as unknown[]).includes(item),
  fail: (message) => {
    throw new Error(`error calling fail: ${message}`);
  },
  index: (map, key) => (Array.isArray(map) ? element(map, Number(key)) : isRecord(map) ? map[String(key)] : undefined),
  splitList: (separator, text) => String(text).split(String(separator)),
  dig: (...args) => {
    const start = args.pop();
    const otherwise = args.pop();
    let at: unknown = start;
    for (const key of args) {
      if (!isRecord(at)) throw new Error("interface conversion: interface {} is not map[string]interface {}");
      if (!(String(key) in at)) return otherwise;
      at = at[String(key)];
    }
    return at;
  },
};

/** Evaluates a template. @throws Error with the message of Go */
export function instantiate(template: string, data: unknown): string {
  const variables = new Map<string, unknown>();
  let text = "";
  let rest = template;
  for (let found = action.exec(rest); found; found = action.exec(rest)) {
    const [whole, trimBefore, content = "", trimAfter] = found;
    const before = rest.slice(0, found.index);
    text += trimBefore ? before.trimEnd() : before;
    rest = rest.slice(found.index + whole.length);
    if (trimAfter) rest = rest.trimStart();
    const definition = /^(\$\w+)\s*:=\s*(.*)$/s.exec(content);
    const value = evaluate(tokensOf(definition?.[2] ?? content), { data, variables });
    if (definition) variables.set(definition[1] as string, value);
    else text += value === undefined ? "<no value>" : String(value);
  }
  return text + rest;
}

interface Scope {
  data: unknown;
  variables: ReadonlyMap<string, unknown>;
}

function tokensOf(text: string): RegExpExecArray[] {
  const tokens: RegExpExecArray[] = [];
  token.lastIndex = 0;
  for (let end = 0; end < text.length; end = token.lastIndex) {
    const found = token.exec(text);
    if (!found) throw new Error(`template: unexpected "${text.slice(end)}" in operand`);
    tokens.push(found);
  }
  return tokens;
}

/** Evaluates a function call or an operand, and removes its tokens. */
function evaluate(tokens: RegExpExecArray[], scope: Scope): unknown {
  const name = tokens[0]?.[5];
  if (name === undefined) return operand(tokens, scope);
  tokens.shift();
  if (name === "and") return conjunction(tokens, scope);
  const call = functions[name];
  if (!call) throw new Error(`template: function "${name}" not defined`);
  const args: unknown[] = [];
  while (tokens[0] && tokens[0][6] !== ")") args.push(operand(tokens, scope));
  return call(...args);
}

/** Evaluates operands until one is false, and skips the others. */
function conjunction(tokens: RegExpExecArray[], scope: Scope): unknown {
  let value: unknown = true;
  while (value && tokens[0] && tokens[0][6] !== ")") value = operand(tokens, scope);
  for (let depth = 0; tokens[0] && (depth > 0 || tokens[0][6] !== ")"); tokens.shift()) {
    if (tokens[0][6]) depth += tokens[0][6] === "(" ? 1 : -1;
  }
  return value;
}

function operand(tokens: RegExpExecArray[], scope: Scope): unknown {
  const [, text, number, variable, path, name, bracket] = tokens.shift() ?? [];
  if (text !== undefined) return JSON.parse(`"${text}"`);
  if (number !== undefined) return Number(number);
  if (path !== undefined) return path.slice(1).split(".").reduce(field, scope.data);
  if (name !== undefined) return functions[name]?.();
  if (variable !== undefined) {
    if (!scope.variables.has(variable)) throw new Error(`template: undefined variable "${variable}"`);
    return scope.variables.get(variable);
  }
  if (bracket !== "(") throw new Error("template: missing value for command");
  const value = evaluate(tokens, scope);
  tokens.shift();
  return value;
}

function field(value: unknown, key: string): unknown {
  if (isRecord(value) && key in value) return value[key];
  throw new Error(`map has no entry for key "${key}"`);
}

function element(list: unknown[], index: number): unknown {
  if (index < list.length) return list[index];
  throw new Error(`error calling index: index out of range: ${index}`);
}
