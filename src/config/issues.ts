/** Translates zod's issues to readable messages. */
import type { z } from "zod";
import { describeCharacter } from "./characters.ts";
import { booleanHint, typeHint, untaggedHint } from "./hints.ts";
import { keyHint } from "./key-hints.ts";
import type { Written } from "./number-problems.ts";
import { type Problem, pathOf } from "./problems.ts";
import { boundsOf, definitionOf, knownKeys, optionsWithKey, schemasAt, valueAt } from "./schema-tree.ts";
import { either, suggestion } from "./suggest.ts";

type Issue = z.core.$ZodIssue;
type IssueOf<Code> = Extract<Issue, { code: Code }>;
type Schemas = z.core.$ZodType[];

/** A wrong value; `written` is the text of a number in the file. */
type Found = Pick<Problem, "path" | "value" | "written">;

/**
 * Returns the problems of an invalid value; paths are relative to the value.
 * @param written returns the text of a number as in the file
 */
export function problemsOf(
  issues: readonly Issue[],
  schema: z.core.$ZodType,
  value: unknown,
  written: Written = () => undefined,
): Problem[] {
  // A value of the wrong type can also violate a size limit, as text in place of a list does. Only the type is
  // reported.
  const wrongTypes = new Set(issues.filter(({ code }) => code === "invalid_type").map(({ path }) => pathOf(path)));
  const bounds = new Set(["too_small", "too_big"]);
  return issues
    .filter(({ code = "", path }) => !bounds.has(code) || !wrongTypes.has(pathOf(path)))
    .flatMap((issue) => unnamed(issue, schema, value) ?? translate(issue, schema, value, written));
}

/** Reports settings that are directly in an object of names: `workers.count` instead of `workers.wk.count`. */
function unnamed({ path }: Issue, schema: z.core.$ZodType, value: unknown): Problem[] | undefined {
  const depth = path.findIndex((key, index) => {
    const parents = schemasAt(schema, value, path.slice(0, index));
    const isEntry =
      parents.some((parent) => definitionOf(parent).valueType) && !knownKeys(parents).includes(String(key));
    const known = knownKeys(schemasAt(schema, value, path.slice(0, index + 1)));
    // A pool can have the name of a setting, such as `storage`.
    const isPool =
      path[index - 1] === "workers" &&
      known.some((name) => valueAt(value, [...path.slice(0, index + 1), name]) !== undefined);
    return isEntry && !isPool && known.includes(String(key));
  });
  if (depth < 0) return undefined;
  const names = path.slice(0, depth);
  const hint = `write it one level deeper, as ${pathOf(names)}.<name>.${String(path[depth])}`;
  return [{ path: pathOf(path.slice(0, depth + 1)), message: "needs a name above it", hint }];
}

function translate(issue: Issue, schema: z.core.$ZodType, value: unknown, written: Written): Problem[] {
  const found = valueAt(value, issue.path);
  const text = typeof found === "number" ? written(issue.path) : undefined;
  const at = { path: pathOf(issue.path), value: found, ...(text === undefined ? {} : { written: text }) };
  const translateInner = (inner: readonly Issue[]) => {
    const located = inner.map((each) => ({ ...each, path: [...issue.path, ...each.path] }) as Issue);
    return problemsOf(located, schema, value, written);
  };
  const isComment = found === null && written(issue.path)?.startsWith("#");
  switch (issue.code) {
    case "unrecognized_keys":
      return issue.keys.map((key) => unknownKey(schema, value, issue.path, key));
    case "invalid_type":
      if (isComment)
        return [
          {
            ...at,
            message: "is empty, because # begins a comment",
            keyFault: "empty",
            hint: "put the value in quotes",
          },
        ];
      return [wrongType(at, issue.expected, schemasAt(schema, value, issue.path))];
    case "invalid_value":
      return [wrongChoice(at, issue.values.map(String))];
    case "invalid_union":
      return wrongUnion(issue, at, translateInner);
    case "too_small":
    case "too_big": {
      const problem = outOfBounds(issue, at, schemasAt(schema, value, issue.path));
      if (found !== 0 || issue.path.at(-1) !== "vlanId") return [problem];
      return [{ ...problem, hint: untaggedHint(issue.path, valueAt(value, issue.path.slice(0, -1))) }];
    }
    case "invalid_format":
      return [wrongForm(issue, at, schemasAt(schema, value, issue.path))];
    case "not_multiple_of":
      return [{ ...at, message: "is not valid", allowed: `a multiple of ${issue.divisor}` }];
    case "invalid_key":
      return [
        {
          path: at.path,
          value: issue.path.at(-1),
          message: "is not a valid name here",
          keyFault: "invalid",
          allowed: issue.issues[0]?.message,
        },
      ];
    case "invalid_element":
      return translateInner(issue.issues);
    default:
      return [{ ...at, message: "is not valid", allowed: issue.message }];
  }
}

function unknownKey(schema: z.core.$ZodType, value: unknown, path: readonly PropertyKey[], key: string): Problem {
  const known = knownKeys(schemasAt(schema, value, path));
  const elsewhere = optionsWithKey(schema, value, path, key);
  const hint = elsewhere
    ? `"${key}" belongs to ${elsewhere.discriminator} ${either(elsewhere.choices)}`
    : keyHint(schema, value, path, key);
  return {
    path: pathOf([...path, key]),
    message: "unknown key",
    keyFault: "unknown",
    ...(hint ? { hint } : { allowed: either(known) }),
  };
}

const words: Record<string, string> = {
  string: "text",
  number: "a number",
  int: "a whole number",
  boolean: "true or false",
  array: "a list",
  object: "keys and values",
  record: "keys and values",
};

function wrongType(at: Found, expected: string, schemas: Schemas): Problem {
  const range = numberRange(schemas);
  const wanted = words[expected] ?? expected;
  if (at.value === undefined) return { path: at.path, message: "is missing", allowed: range ?? wanted };
  const key = at.path.match(/\w+$/)?.[0] ?? "";
  const hint = typeHint(key, expected, at.value, at.written ?? String(at.value), schemas);
  const shown = wanted === words.object ? withoutText(at) : at;
  return { ...shown, message: `must be ${wanted}`, allowed: range, hint };
}

/** Drops the value if a string was found instead of an object, because it can be a secret under a misspelled key. */
function withoutText(at: Found): Found {
  const isHarmless = typeof at.value !== "string" || at.value === "" || booleanHint(at.value) !== undefined;
  return isHarmless ? at : { path: at.path };
}

function wrongChoice(at: Found, choices: string[]): Problem {
  const { value: found } = at;
  const allowed = either(choices);
  if (found === undefined) return { path: at.path, message: "is missing", allowed };
  if (typeof found === "number" && choices.includes(String(found))) {
    return { ...at, message: "must be text", hint: `write it in quotes: "${found}"` };
  }
  // An unknown `defaults` version can come from a newer Orrery. A similar one is then not suggested, because it would
  // undo a colleague's upgrade.
  const isNewer =
    /^v\d+\.\d+$/.test(String(found)) &&
    choices.every((each) => each.localeCompare(String(found), "en", { numeric: true }) < 0);
  const hint =
    isNewer && at.path.endsWith(".defaults") ? "it needs a newer Orrery" : suggestion(String(found), choices);
  return { ...at, message: "is not valid", allowed, hint };
}

function wrongUnion(
  issue: IssueOf<"invalid_union">,
  at: Found,
  translateInner: (issues: readonly Issue[]) => Problem[],
): Problem[] {
  const options = (issue as { options?: unknown[] }).options;
  if (options) return [wrongChoice(at, options.map(String))];
  if (issue.message !== "Invalid input") {
    return at.value === undefined
      ? [{ path: at.path, message: "is missing", allowed: issue.message }]
      : [{ ...at, message: "is not valid", allowed: issue.message }];
  }
  // Uses the message of the option with the right type. If there is none, the message lists all types.
  const fitting = issue.errors.filter(
    (branch) => !branch.some(({ code, path }) => code === "invalid_type" && path.length === 0),
  );
  const [only] = fitting;
  if (only && fitting.length === 1) return translateInner(only);
  // If several branches of the union are objects, the first one that recognizes all keys is reported.
  const objects = fitting.filter((branch) =>
    branch.every(({ code, path }) => path.length > 0 || code === "unrecognized_keys"),
  );
  const meant = objects.find((branch) => branch.every(({ path }) => path.length > 0)) ?? objects[0];
  if (meant) return translateInner(meant);
  const types = issue.errors.flatMap((branch) =>
    branch.flatMap((inner) => (inner.code === "invalid_type" ? [words[inner.expected] ?? inner.expected] : [])),
  );
  const allowed = either([...new Set(types)]);
  if (at.value === undefined) return [{ path: at.path, message: "is missing", allowed }];
  const hint = types.includes(words.boolean ?? "") ? booleanHint(at.value) : undefined;
  return [{ ...(types.includes(words.object ?? "") ? withoutText(at) : at), message: `must be ${allowed}`, hint }];
}

function outOfBounds(issue: IssueOf<"too_small" | "too_big">, at: Found, schemas: Schemas): Problem {
  const small = issue.code === "too_small";
  const bound = Number(small ? issue.minimum : issue.maximum);
  if (issue.origin === "array") {
    return {
      ...at,
      message: `has too ${small ? "few" : "many"} entries`,
      allowed: `${small ? "at least" : "at most"} ${bound}`,
    };
  }
  if (issue.origin === "string") {
    return small
      ? { path: at.path, message: "is empty", keyFault: "empty", allowed: "text" }
      : { ...at, message: "is too long", allowed: `at most ${bound} characters` };
  }
  return { ...at, message: `is too ${small ? "small" : "large"}`, allowed: numberRange(schemas) ?? `${bound}` };
}

function numberRange(schemas: Schemas): string | undefined {
  const bounds = schemas.map(boundsOf).find((found) => found !== undefined);
  if (!bounds) return undefined;
  const { low, above, high } = bounds;
  if (above !== undefined) return `more than ${above}`;
  if (low !== undefined && high !== undefined) return `${low} to ${high}`;
  if (low !== undefined) return `${low} or more`;
  return high === undefined ? undefined : `${high} or less`;
}

const forms: Record<string, string> = {
  email: "a mail address",
  ipv4: "an IPv4 address",
  ipv6: "an IPv6 address",
  cidrv4: 'an IPv4 range in CIDR notation such as "10.101.0.0/24"',
  cidrv6: 'an IPv6 range in CIDR notation such as "fd00:101::/64"',
};

function wrongForm(issue: IssueOf<"invalid_format">, at: Found, schemas: Schemas): Problem {
  if (issue.format === "url") {
    const httpsOnly = schemas.some((schema) => definitionOf(schema).protocol?.source === "^https$");
    return {
      ...at,
      message: "is not valid",
      allowed: httpsOnly ? "a URL with https://" : "a URL with http:// or https://",
    };
  }
  const plain = forms[issue.format];
  const custom = issue.message.startsWith("Invalid") ? undefined : issue.message;
  // Letters of other alphabets and long dashes look like the allowed characters.
  const [odd] = String(at.value).match(/[^\x20-\x7e\s]/u) ?? [];
  const hint = odd && `type it again: ${odd} is ${describeCharacter(odd)}`;
  return { ...at, message: "is not valid", allowed: custom ?? plain ?? issue.format, hint };
}
