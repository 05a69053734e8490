/** Rewrites unambiguous spellings, as other tools print or accept them, to the ones that the schemas define. */
import { isObject } from "./is-object.ts";
import type { Written } from "./number-problems.ts";

/** Returns the usual spelling of a value. `written` is its text in the file. */
type Spelling = (value: unknown, written: string | undefined) => unknown;

/** Spellings by path. Segments are separated by a space, and list indexes are `#`. */
const spellings: [RegExp, Spelling][] = [
  [/^releases \S+ talos$| installer talos$/, text((version) => version.replace(/^V?(?=\d+\.\d+\.\d)/, "v"))],
  [/^releases \S+ (kubernetes|cilium|gatewayApi)$/, text((version) => version.replace(/^v(?=\d+\.\d+\.\d)/i, ""))],
  [/^releases \S+ extensions #$/, (value) => (typeof value === "string" ? { name: value } : value)],
  [/(^| )extensions #( name)?$/, text((name) => name.replace(/^(?=[a-z0-9-]+$)/, "siderolabs/"))],
  [/ (macAddress|bond links #)$/, text(macAddress)],
  [/^network loadBalancerRanges #$/, text((range) => range.replace(" - ", "-"))],
  [/^proxmox (pci|usb)Mappings \S+ # (id|path|subsystemId)$/, text((id) => id.toLowerCase())],
  [/(^| )(domain|searchDomains #)$/, text((name) => name.toLowerCase().replace(/(?<=\w)\.$/, ""))],
  [/(^| )(sysctls|labels|annotations|tags) \S+$|(^| )taints # value$|^routers \S+ version$/, asText],
  [/^(proxmox hosts|workers|overrides) \S+$/, (value) => value ?? {}],
];

/** Keys whose content belongs to Talos, to a chart or to the schema of an add-on. */
const foreign = /^(\w*[pP]atches|addons|auditPolicy)$/;

/** Returns a copy of a value with the usual spellings. */
export function withUsualSpellings(value: unknown, written: Written, path: PropertyKey[] = []): unknown {
  const place = path.map((key) => (typeof key === "number" ? "#" : String(key))).join(" ");
  const spelled = spellings
    .filter(([pattern]) => pattern.test(place))
    .reduce((result, [, spelling]) => spelling(result, written(path)), value);
  if (Array.isArray(spelled))
    return spelled.map((entry, index) => withUsualSpellings(entry, written, [...path, index]));
  if (!isObject(spelled)) return spelled;
  return Object.fromEntries(
    Object.entries(spelled).map(([key, inner]) => [
      key,
      foreign.test(key) ? inner : withUsualSpellings(inner, written, [...path, key]),
    ]),
  );
}

function text(change: (value: string) => string): Spelling {
  return (value) => (typeof value === "string" ? change(value) : value);
}

/** Accepts upper case, the dashes of Windows and the dots of Cisco. */
function macAddress(address: string): string {
  const isKnown = /^([0-9a-f]{2}[:-]){5}[0-9a-f]{2}$|^([0-9a-f]{4}\.){2}[0-9a-f]{4}$/i.test(address);
  return isKnown ? (address.toLowerCase().match(/[0-9a-f]{2}/g) ?? []).join(":") : address;
}

/**
 * Converts a boolean or a number to text, with the digits as written: `1.30` is not `1.3`. The original text of an
 * alias is unknown, so there only integers are converted.
 */
function asText(value: unknown, written: string | undefined): unknown {
  if (typeof value === "boolean") return String(value);
  if (typeof value !== "number") return value;
  return written ?? (Number.isSafeInteger(value) ? String(value) : value);
}
