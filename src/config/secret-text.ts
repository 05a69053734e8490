/** Detects and hides plain-text secrets in the user's values, and resolves `${secret:name}` references. */
import { canContainSecret, isSecretName } from "./secret-names.ts";
/** Matches `${secret:registryPassword}`: the value of the flat key `orrery:registryPassword`. */
export const secretReference = /\$\{secret:([A-Za-z][\w-]*)\}/g;

export function referenceTo(name: string): string {
  return `\${secret:${name}}`;
}

const secretForms = [
  /-----BEGIN [A-Z ]*PRIVATE KEY-----/,
  /\b(gh[pousr]_|glpat-|xox[abp]-|tskey-|hvs\.|AKIA)[\w-]{12,}/,
  // An API token of Proxmox VE with its secret: user@realm!name=uuid.
  /![\w.-]+=[0-9a-f]{8}-[0-9a-f-]{27}/i,
];

const userInUrl = /(:\/\/[^\s/:@]*):[^\s/@]+@/gi;
const userWithoutScheme = /(^|[\s"'])([\w.-]+):[^\s/@"']+@(?!sha\d+:)/g;
const tokenOfProxmox = /(![\w.-]+=)[^\s"']+/g;
const keyOfAge = /AGE-SECRET-KEY-[\w-]+/gi;
const parameterInUrl = /([?&](?:token|password|secret|key|apikey|access_token)=)[^&\s]+/gi;
const assignments = /^[ \t-]*["']?([\w.][\w.-]*)["']?[ \t]*[:=][ \t]*["']?([^\s"'#].*?)["']?$/gm;
const secretKind = /^[ \t]*kind: Secret$/m;
const secretData = /^[ \t]*(string)?[dD]ata:[ \t]*(\{|$)/m;

/** Removes passwords and tokens from a text, so that a message can contain it. */
export function redacted(text: string): string {
  return withoutKnownForms(text)
    .replace(keyOfAge, "[secret]")
    .replace(userWithoutScheme, "$1$2:[secret]@")
    .replace(tokenOfProxmox, "$1[secret]");
}

/** Unlike in a valid URL, the password can contain `/` and `@`. A URL that was read as a file path has one slash. */
const passwordInUrl = /(\w:\/\/?[^\s/:@"[{]*):(?!\d+\/|\$\{secret:)[^\s"]+@(?!sha\d+:)/g;
const tokenInUrl = /\b((?:https?|oci):\/\/?)[^\s/:@"]+@(?!sha\d+:)/gi;

/** Hides the credentials of URLs that a user has written, which can be invalid. */
export function withoutUrlCredentials(text: string): string {
  return text.replace(passwordInUrl, "$1:[secret]@").replace(tokenInUrl, "$1[secret]@");
}

/** Hides the rest of quoted texts such as `"password:abc"`. Without a space after the colon, a value is part of its key. */
export function withoutJoinedSecrets(message: string): string {
  return message.replace(/"([\w-]+)([:=])(?:\\.|[^"\\])+/g, (text, key: string, sign: string) =>
    canContainSecret(key) ? `"${key}${sign}[secret]` : text,
  );
}

/** Hides the rest of a user's text such as `password abc`. Without a colon, YAML reads a key and its value as one text. */
export function withoutNamedSecret(text: string): string {
  for (const { 0: start, 1: name = "", index } of text.matchAll(/(?<![\w./-])([\w.-]+)[:=]?\s+(?=\S)/g)) {
    if (canContainSecret(name)) return `${text.slice(0, index)}${start}[secret]`;
  }
  return text;
}

function withoutKnownForms(text: string): string {
  return secretForms.some((form) => form.test(text))
    ? "[secret]"
    : text.replace(userInUrl, "$1:[secret]@").replace(parameterInUrl, "$1[secret]");
}

/** Returns whether the value of a key is a secret in plain text. References to secret keys and files are not. */
export function isPlainSecret(key: string, value: string): boolean {
  const text = value.replace(secretReference, "");
  const lines = [...text.matchAll(assignments)];
  return (
    withoutKnownForms(text) !== text ||
    (isSecretName(key) && isLiteral(text)) ||
    lines.some(([, name = "", assigned = ""]) => isSecretName(name) && isLiteral(assigned)) ||
    // Values of a Secret are in base64, and its keys can have any name.
    (text === value && secretKind.test(text) && secretData.test(text.slice(text.search(secretKind))))
  );
}

/**
 * Returns false for empty text, paths, URLs, and expressions that a chart evaluates: `$__file{...}`, `{{ .Values.x }}`.
 */
function isLiteral(text: string): boolean {
  return text !== "" && !/^(\/|https?:\/\/|[${[|>&*<]|true$|false$|null$)/.test(text);
}

export function keysIn(text: string): string[] {
  return [...new Set([...text.matchAll(secretReference)].map(([, key = ""]) => key))];
}

/** Replaces references in parsed values, because a secret can contain special characters of YAML. */
export function replaceIn<T>(value: T, keys: string[], values: string[]): T {
  if (typeof value === "string") {
    return value.replace(secretReference, (_reference, key) => values[keys.indexOf(key)] ?? "") as T;
  }
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map((inner) => replaceIn(inner, keys, values)) as T;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, replaceIn(inner, keys, values)])) as T;
}
