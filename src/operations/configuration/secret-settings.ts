/**
 * Decides which values of a machine configuration can be secrets. A preview hides them, and an import encrypts them.
 */
import { canContainSecret, endsWithSecretName, mentionsSecret } from "../../config/secret-names.ts";
import { isPlainSecret, redacted } from "../../config/secret-text.ts";

/**
 * Paths of settings that hold credentials although their names don't say so. A document's path begins with its kind.
 */
const secretPlaces =
  /\.(auth|clientIdentity\.key|extraManifestHeaders\..*)$|^ExtensionServiceConfig\.(environment|configFiles\.content)$|^SideroLinkConfig\.apiUrl$/;

/** Settings with free text, in which a secret can have any form. */
const freeText =
  /(^|\.)(contents?|value|args|extraKernelArgs|command|environment|extraArgs\..*|env\..*|variables\..*)$/;

/** Matches a URL that can contain a credential. The user of a URL, and a parameter with any name, can be a token. */
export const urlWithCredentials: RegExp = /:\/\/([^\s/@]+@|[^\s?]+\?)/;

/** Returns whether a value can be a secret. @param sibling the `name` next to the value, in a name-value pair */
export function isSecretSetting(path: readonly string[], text: string, sibling = ""): boolean {
  const [key = "", place] = [path.at(-1), path.join(".")];
  if (text === "" || key === "$patch") return false;
  if (secretPlaces.test(place) || isPlainSecret(key, text) || hasSecretForm(key, text)) return true;
  if (place.startsWith("machine.nodeAnnotations")) return endsWithSecretName(key);
  // Labels, taints and DHCP identifiers are public.
  if (place.startsWith("machine.node") || /^DHCPv[46]Config\./.test(place)) return false;
  const name = key === "value" ? sibling : key;
  // A password can begin with a slash too, so the name decides what is a path.
  const isPath = text.startsWith("/") && /(file|path|dir)$/i.test(name);
  if (canContainSecret(name) && !name.endsWith("client-id") && !isPath && !/^(true|false)$/.test(text)) return true;
  return freeText.test(place) && mentionsSecret(key === "value" ? `${name} ${text}` : text) && !/^\/\S+$/.test(text);
}

function hasSecretForm(key: string, text: string): boolean {
  // A file with one line is often a token.
  if (/^contents?$/.test(key) && !text.trim().includes("\n")) return true;
  // Taints and selectors also have a `key`, so the value must look like base64 too.
  const isKey = /(?<!public)key$/i.test(key) && /^[\w+/=]{24,}$/.test(text);
  return isKey || urlWithCredentials.test(text) || redacted(text) !== text;
}
