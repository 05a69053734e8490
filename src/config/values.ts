/** Schemas of single values that several settings share, such as names, addresses and labels. */
import { Address4, Address6 } from "ip-address";
import { z } from "zod";

export const dnsLabel = z
  .string()
  .regex(
    /^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/,
    "a DNS label: lower-case letters, digits and dashes, starting with a letter",
  );

/**
 * Name of a cluster, limited to the names that Cilium supports. Source: `templates/validate.yaml` of its chart,
 * 1.19.11.
 */
export const clusterName = z
  .string()
  .regex(
    /^(?!default$)[a-z]([a-z0-9-]{0,30}[a-z0-9])?$/,
    "up to 32 lower-case letters, digits and dashes, starting with a letter and not ending with a dash, except default",
  );

export const objectName = z.string().regex(/^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/, "lower-case letters, digits and dashes");

const dnsNamePattern = "([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\\.)*[a-z]([a-z0-9-]{0,61}[a-z0-9])?";

/** Host name of a node. Proxmox VE and Kubernetes accept a digit at its start. */
export const nodeName = z
  .string()
  .regex(
    /^(?![\d.]+$)(?=.{1,253}$)[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$/,
    "a host name: up to 63 lower-case letters, digits and dashes, with or without a domain",
  );

/** A DNS name in lower case, as Kubernetes requires. */
export const dnsName = z
  .string()
  .regex(new RegExp(`^${dnsNamePattern}$`), 'a DNS name in lower case such as "example.net"');

export const extensionName = z
  .string()
  .regex(/^siderolabs\/[a-z0-9-]+$/, 'an official extension such as "siderolabs/crun"');

export const kernelArgument = z
  .string()
  .regex(/^\S+$/, "one argument without spaces")
  .refine(
    (argument) => !argument.startsWith("talos.platform="),
    "no talos.platform: bare metal always has metal, and VMs have the platform of their release",
  );

/** A container image with its registry. Tag and digest are optional. */
export const imageReference = z
  .string()
  .regex(
    /^([a-z0-9.-]+|\[[0-9a-f:]+\])(:\d+)?(\/[a-z0-9._-]+)+(:\w[\w.-]{0,127})?(@sha256:[0-9a-f]{64})?$/,
    'an image without scheme, such as "registry.example.net/talos/installer"',
  );

/** An IPv4 or IPv6 address; `src/program/plan/network/addresses.ts` parses it. */
export const ipAddress = z
  .union([z.ipv4(), z.ipv6()], { error: "an IPv4 or IPv6 address" })
  .refine((address) => !/^::ffff:/i.test(address), "an IPv4 or IPv6 address, not both in one");

export const nodeAddresses = z
  .array(ipAddress)
  .min(1)
  .max(2)
  .refine(
    (addresses) => new Set(addresses.map((address) => address.includes(":"))).size === addresses.length,
    "one address per family",
  );

export const cidr = z
  .union([z.cidrv4(), z.cidrv6()], { error: ({ input }) => `a range in CIDR notation such as "${exampleFor(input)}"` })
  .refine(startsRange, { error: ({ input }) => subnetInstead(String(input)) });

const spanForm = 'a range such as "192.168.1.224/27" or "192.168.1.200-192.168.1.220"';

/** A range in CIDR notation, or its first and last address. */
export const addressRange = z.string().superRefine((range, context) => {
  const message = range.includes("/") ? cidr.safeParse(range).error?.issues[0]?.message : spanProblem(range);
  if (message) context.addIssue({ code: "custom", message });
});

function spanProblem(range: string): string | undefined {
  const ends = range.split("-");
  const isValid = (end: string) => ipAddress.safeParse(end).success && end.includes(":") === range.includes(":");
  if (ends.length !== 2 || !ends.every(isValid)) return spanForm;
  const [first = 0n, last = 0n] = ends.map((end) =>
    (end.includes(":") ? new Address6(end) : new Address4(end)).bigInt(),
  );
  return first > last ? "the lower address first" : undefined;
}

const globalRange = 'a global IPv6 range such as "2001:db8:1200::/48"';

export const globalCidr = z
  .cidrv6({ error: globalRange, abort: true })
  .refine((range) => /^[23][0-9a-f]{3}:/i.test(range), { error: globalRange, abort: true })
  .refine(startsRange, { error: ({ input }) => subnetInstead(String(input)) });

function subnetInstead(range: string): string {
  return `the subnet instead of an address in it: "${subnetOf(range)}"`;
}

/** Returns the usual subnet of an address that has no prefix length. */
function exampleFor(input: unknown): string {
  if (!ipAddress.safeParse(input).success) return "10.101.0.0/24";
  return subnetOf(`${input}/${String(input).includes(":") ? 64 : 24}`);
}

function subnetOf(range: string): string {
  const parsed = range.includes(":") ? new Address6(range) : new Address4(range);
  return `${parsed.startAddress().correctForm()}/${parsed.subnetMask}`;
}

function startsRange(range: string): boolean {
  const parsed = range.includes(":") ? new Address6(range) : new Address4(range);
  return parsed.startAddress().bigInt() === parsed.bigInt();
}

/**
 * Address of a DNS server. Loopback addresses are refused, because nodes have no DNS server there, unlike a host with
 * systemd-resolved.
 */
export const nameServer = ipAddress.refine(
  (address) => !/^(127\.|0\.0\.0\.0$|[0:]+1?$)/.test(address),
  "the address of a DNS server that all nodes can reach",
);

export const macAddress = z
  .string()
  .regex(
    /^(?!00:00:00:00:00:00)[0-9a-f][02468ace](:[0-9a-f]{2}){5}$/,
    'the MAC address of one interface, in lower case such as "bc:24:11:00:00:01"',
  );

const serverForm = "a DNS name or an IP address, without scheme and port";

const timeServerForm = `${serverForm}, or a PTP device such as "/dev/ptp0"`;

export const server = z.union([dnsName, z.ipv4(), z.ipv6()], {
  error: serverForm,
});

/** An NTP server, or a PTP device. Source: `IsPTPDevice` in internal/pkg/ntp of Talos. */
export const timeServer = z.union([server, z.string().regex(/^\/dev\/[\w./-]+$/, timeServerForm)], {
  error: timeServerForm,
});

export function urlWithoutPath(example: string) {
  return z.string().regex(/^https:\/\/[^/?#\s]+\/?$/, `a URL with https:// and without path such as "${example}"`);
}

export const apiUrl = urlWithoutPath("https://pve01.example.net:8006");

export const hostName = z
  .string()
  .regex(/^[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?$/, 'the short name of a host such as "pve01", without domain');

export const storageName = z
  .string()
  .regex(
    /^[A-Za-z][\w.-]*[A-Za-z0-9]$/,
    "2 or more letters, digits, dashes, dots and underscores, starting with a letter and ending with a letter or digit",
  );

export const mappingName = z
  .string()
  .regex(/^[A-Za-z][\w-]+$/, "2 or more letters, digits, dashes and underscores, starting with a letter");

/** A name in a certificate: a server, or a wildcard for a domain. */
export const certificateName = z.union(
  [server, z.string().regex(new RegExp(`^\\*\\.${dnsNamePattern}$`), serverForm)],
  {
    error: serverForm,
  },
);

/** A registry as in image references, or `*` for all registries. */
export const registry = z
  .string()
  .regex(/^(\*|[a-z0-9.-]+(:\d+)?)$/, 'a registry such as "docker.io", without scheme and path');

export const registryMirrors = z.record(registry, z.array(z.url({ protocol: /^https?$/ })).min(1));

/** A network interface. Linux allows 15 characters. */
export const interfaceName = z
  .string()
  .regex(
    /^(?!lo$)(?=.{1,15}$)[A-Za-z][\w-]*(\.\d+)?$/,
    'an interface name of up to 15 characters, such as "eth0" or "bond0.30"',
  );

/** A Linux bridge on the hosts, without VLAN. */
export const bridgeName = z.string().regex(/^[A-Za-z]\w{0,14}$/, 'a bridge such as "vmbr0", without VLAN');

/** Key of a Kubernetes label, annotation or taint. */
const labelKey = z
  .string()
  .regex(
    new RegExp(`^(${dnsNamePattern}/)?[A-Za-z0-9]([\\w.-]{0,61}[A-Za-z0-9])?$`),
    'up to 63 letters, digits, "-", "_" and ".", after an optional domain such as "example.net/"',
  );

/** Value of a Kubernetes label or taint. */
const labelValue = z
  .string()
  .regex(/^([A-Za-z0-9]([\w.-]{0,61}[A-Za-z0-9])?)?$/, 'up to 63 letters, digits, "-", "_" and "."');

export const labels = z.record(labelKey, labelValue);

export const annotations = z.record(labelKey, z.string());

/**
 * CPU types that the provider accepts, with at least x86-64-v2, which Talos requires since 1.0. Older ones, such as
 * kvm64, cause a kernel panic. Source: github.com/bpg/terraform-provider-proxmox, v0.112.0:
 * proxmoxtf/resource/vm/validators.go (`CPUTypeValidator`); requirements in the Talos docs.
 */
export const cpuType = z
  .string()
  .regex(
    new RegExp(
      `^(${[
        "host|max|x86-64-v[234]|x86-64-v2-AES|custom-.+",
        "(Nehalem|Westmere|SandyBridge|IvyBridge)(-IBRS)?|(Haswell|Broadwell)(-noTSX)?(-IBRS)?",
        "Skylake-(Client|Server)((-noTSX)?-IBRS|-v4)?|Skylake-Server-v5|Cascadelake-Server(-noTSX|-v[245])?",
        "Cooperlake(-v2)?|Icelake-Client(-noTSX)?|Icelake-Server(-noTSX|-v[3-6])?|SapphireRapids|KnightsMill",
        "EPYC(-IBPB|-v[34]|-Rome(-v[234])?|-Milan|-Genoa)?|Opteron_G[45]",
      ].join("|")})$`,
    ),
    "host, x86-64-v2-AES, or another CPU type of the Proxmox provider with x86-64-v2 or newer, which Talos needs",
  );

export const taint = z.strictObject({
  /** Key. */
  key: labelKey,
  /** Value. @default empty */
  value: labelValue.optional(),
  /** Effect on pods that do not tolerate it. */
  effect: z.enum(["NoSchedule", "PreferNoSchedule", "NoExecute"]),
});

/** A strategic-merge patch or configuration document of Talos, in YAML. */
const patchDocument = z.record(z.string(), z.unknown());

/** An entry of a list of patches, after files and texts were parsed. An entry with several documents is a list. */
export const patch = z.union([patchDocument, z.array(patchDocument)]).describe("a patch, its text, or its file");

export const sysctls = z.record(
  z.string().regex(/^[a-z][\w-]*([./][\w-]+)+$/, 'a kernel parameter such as "vm.max_map_count"'),
  z.string().min(1),
);

/** An audit policy. The Kubernetes API server does not start with an invalid one. */
export const auditPolicy = z.looseObject({
  /** API version. */
  apiVersion: z.literal("audit.k8s.io/v1"),
  /** Kind. */
  kind: z.literal("Policy"),
  /** Rules. The first match applies. */
  rules: z
    .array(
      z.looseObject({
        /** Amount of detail in the log. */
        level: z.enum(["None", "Metadata", "Request", "RequestResponse"]),
      }),
    )
    .min(1),
});
