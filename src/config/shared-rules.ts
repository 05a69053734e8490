/** Rules between values of the shared configuration: names must exist, and versions must be compatible. */
import { kubernetesRange, minorsAhead, supportedTalos } from "./compatibility.ts";
import { hostGroups, separation } from "./host-groups.ts";
import { type Problem, pathOf, problemIf } from "./problems.ts";
import { type Release, type SharedConfig, usesProxmox } from "./shared.ts";
import { either, suggestion } from "./suggest.ts";
import { vnetProblems } from "./vnets.ts";

/** Returns the problems between the parts of a shared configuration; paths are relative to `orrery:shared`. */
export function sharedProblems(shared: SharedConfig): Problem[] {
  return [
    ...(usesProxmox(shared) ? storageProblems(shared) : proxmoxProblems(shared)),
    ...hostProblems(shared),
    ...groupProblems(shared),
    ...vnetProblems(shared.sdn),
    ...accessProblems(shared),
    ...Object.entries(shared.releases).flatMap(([name, release]) => releaseProblems(name, release)),
  ];
}

export function unknownName(path: string, name: string, what: string, known: readonly string[]): Problem[] {
  if (known.includes(name)) return [];
  const allowed = known.length > 0 ? either(known) : `none, because there is no ${what}`;
  return [{ path, value: name, message: `${what} does not exist`, allowed, hint: suggestion(name, known) }];
}

/** Reports settings that need Proxmox VE, for a site without `proxmox.hosts`. */
function proxmoxProblems({ sdn, firewall }: SharedConfig): Problem[] {
  const paths = [...(sdn ? ["sdn"] : []), ...(firewall.enabled ? ["firewall.enabled"] : [])];
  return paths.map((path) => ({ path, message: "needs the hosts of Proxmox VE", hint: "add proxmox.hosts" }));
}

function storageProblems({ proxmox }: SharedConfig): Problem[] {
  const uses = [
    { path: "proxmox.diskStorage", storage: proxmox.diskStorage, content: "images" },
    { path: "proxmox.imageStorage", storage: proxmox.imageStorage, content: "iso" },
    ...Object.entries(proxmox.hosts).flatMap(([host, { diskStorage, imageStorage }]) => [
      { path: pathOf(["proxmox", "hosts", host, "diskStorage"]), storage: diskStorage, content: "images" },
      { path: pathOf(["proxmox", "hosts", host, "imageStorage"]), storage: imageStorage, content: "iso" },
    ]),
  ];
  return uses.flatMap(({ path, storage, content }) => storageProblem(path, storage, content, proxmox));
}

export function storageProblem(
  path: string,
  storage: string | undefined,
  content: string,
  { storages }: Pick<SharedConfig["proxmox"], "storages">,
): Problem[] {
  if (storage === undefined) return [];
  const known = storages[storage];
  if (!known) return unknownName(path, storage, "storage", Object.keys(storages));
  if (known.content.some((kind) => kind === content)) return [];
  const message = `storage holds no ${content === "iso" ? "boot images" : "VM disks"}`;
  return [{ path, value: storage, message, allowed: `a storage with content "${content}"` }];
}

function hostProblems({ proxmox, sdn }: SharedConfig): Problem[] {
  const hosts = Object.keys(proxmox.hosts);
  const mappings = (["pciMappings", "usbMappings"] as const).flatMap((key) =>
    Object.entries(proxmox[key]).flatMap(([name, maps]) =>
      maps.flatMap(({ host, id, path }, index) => {
        const first = maps.findIndex((other) => other.host === host && (other.path ?? other.id) === (path ?? id));
        return [
          ...unknownName(pathOf(["proxmox", key, name, index, "host"]), host, "host", hosts),
          ...problemIf(first < index, {
            path: pathOf(["proxmox", key, name, index]),
            message: `lists the device ${path ?? id} of ${host} again`,
            allowed: "each device once",
          }),
        ];
      }),
    ),
  );
  const exits = (sdn?.exitNodes ?? []).flatMap((host, index) =>
    unknownName(pathOf(["sdn", "exitNodes", index]), host, "host", hosts),
  );
  const primary =
    sdn?.primaryExitNode === undefined
      ? []
      : unknownName("sdn.primaryExitNode", sdn.primaryExitNode, "exit node", sdn.exitNodes);
  return [...addressProblems(proxmox.hosts), ...mappings, ...exits, ...primary];
}

function groupProblems({ proxmox, sdn }: SharedConfig): Problem[] {
  const separate = separation(proxmox, Object.keys(proxmox.hosts));
  const isInsecure = (host: string) => proxmox.hosts[host]?.insecure ?? proxmox.insecure;
  return [
    ...problemIf(sdn && separate, {
      path: "sdn",
      message: `needs all hosts in one Proxmox cluster, but ${separate}`,
      hint: "remove it, and use the network mode vlan or external",
    }),
    ...hostGroups(proxmox).flatMap(({ hosts: [first = "", ...rest] }) =>
      rest.flatMap((host) =>
        problemIf(isInsecure(host) !== isInsecure(first), {
          path: pathOf(["proxmox", "hosts", host, "insecure"]),
          value: isInsecure(host),
          message: `differs from the setting of ${first}, which has the same endpoint`,
          allowed: String(isInsecure(first)),
        }),
      ),
    ),
  ];
}

/** Reports settings that would cut off the hosts' connections. */
function accessProblems({ proxmox, sdn, firewall }: SharedConfig): Problem[] {
  const hosts = Object.values(proxmox.hosts);
  const isClosed = firewall.enabled && (firewall.inputPolicy ?? "ACCEPT") !== "ACCEPT";
  const sharesNetwork = hosts.length > 1 && (sdn || Object.values(proxmox.storages).some(({ shared }) => shared));
  const hasPeers = sdn?.peers?.length || hosts.some(({ addresses }) => addresses.length > 0);
  return [
    // Without ranges, Proxmox VE only accepts administrators from the network of the host. Source: pve-firewall.adoc.
    ...problemIf(isClosed && firewall.managementRanges.length === 0, {
      path: "firewall.managementRanges",
      message: `is required with inputPolicy ${firewall.inputPolicy}: hosts refuse connections from other networks`,
      allowed: "the ranges from which you and Pulumi reach the hosts",
    }),
    // Proxmox VE itself only accepts Corosync and migrations from other hosts. Source: src/PVE/Firewall.pm of
    // github.com/proxmox/pve-firewall (`enable_host_firewall`).
    ...Object.entries(proxmox.hosts).flatMap(([host, { addresses }]) =>
      problemIf(isClosed && sharesNetwork && addresses.length === 0, {
        path: pathOf(["proxmox", "hosts", host, "addresses"]),
        message: `is required with inputPolicy ${firewall.inputPolicy}: other hosts would reject its traffic for Ceph and the SDN`,
        allowed: "all addresses that it uses for other hosts",
      }),
    ),
    ...problemIf(sdn && hosts.length > 0 && !hasPeers, {
      path: "sdn.peers",
      message: "is empty, because no host has addresses",
      hint: "add the addresses of all hosts: proxmox.hosts.<host>.addresses",
    }),
  ];
}

/** Reports an address that two hosts have, which usually comes from a copied line. */
function addressProblems(hosts: SharedConfig["proxmox"]["hosts"]): Problem[] {
  const owners = new Map<string, string>();
  return Object.entries(hosts).flatMap(([host, { addresses }]) =>
    addresses.flatMap((address, index): Problem[] => {
      const owner = owners.get(address) ?? host;
      owners.set(address, owner);
      if (owner === host) return [];
      const path = pathOf(["proxmox", "hosts", host, "addresses", index]);
      return [{ path, value: address, message: `is already the address of ${owner}` }];
    }),
  );
}

function releaseProblems(name: string, release: Release): Problem[] {
  const path = (...keys: PropertyKey[]) => pathOf(["releases", name, ...keys]);
  return [...versionProblems(release, path), ...imageProblems(release, path), ...speakerProblems(release, path)];
}

type Path = (...keys: PropertyKey[]) => string;

function versionProblems(release: Release, path: Path): Problem[] {
  const range = kubernetesRange(release.talos);
  if (!range || (minorsAhead(release.talos) > 0 && !release.allowNewerTalos)) {
    const [message, allowed] = ["is not a supported Talos version", `Talos ${either(supportedTalos)}`];
    const hint = "update Orrery, or set allowNewerTalos: true in the release to try it";
    return [{ path: path("talos"), value: release.talos, message, allowed, ...(range ? { hint } : {}) }];
  }
  return problemIf(!range.holds(release.kubernetes), {
    path: path("kubernetes"),
    value: release.kubernetes,
    message: `does not run on Talos ${release.talos}`,
    allowed: range.text,
  });
}

function imageProblems(release: Release, path: Path): Problem[] {
  if (release.image.source === "imager") return digestProblems(release, path);
  const custom = release.customExtensions.findIndex(({ enabled }) => enabled);
  return problemIf(custom >= 0, {
    path: path("customExtensions", custom),
    value: release.customExtensions[custom]?.name,
    message: "is not available in an Image Factory",
    hint: "use image.source imager, or disable the extension with enabled: false",
  });
}

/**
 * Reports extensions without an image, which the imager cannot look up, or with an invalid digest. For a missing
 * digest, the stack `shared` only warns.
 */
function digestProblems(release: Release, path: Path): Problem[] {
  const official = release.extensions.map(({ image }, index) => ({ at: path("extensions", index, "image"), image }));
  const custom = release.customExtensions.flatMap(({ enabled, image }, index) =>
    enabled ? [{ at: path("customExtensions", index, "image"), image }] : [],
  );
  return [...official, ...custom].flatMap(({ at, image }): Problem[] => {
    if (image === undefined) {
      const hint = "ghcr.io/siderolabs/extensions lists the images of each Talos version";
      return [{ path: at, message: "is missing; the imager needs it", hint }];
    }
    if (/^[^@]*(@sha256:[0-9a-f]{64})?$/.test(image)) return [];
    const hint = `append @ and the output of: crane digest ${image.replace(/@.*$/, "")}`;
    return [{ path: at, value: image, message: "has an invalid digest", hint }];
  });
}

function speakerProblems(release: Release, path: Path): Problem[] {
  const speaker = release.bgpSpeaker;
  if (speaker === "none") return [];
  const carried =
    speaker === "bird"
      ? release.extensions.some(({ name }) => name === "siderolabs/bird2")
      : release.customExtensions.some(({ name, enabled }) => enabled && /\bfrr\b/.test(name));
  return problemIf(!carried, {
    path: path("bgpSpeaker"),
    value: speaker,
    message: "has no extension in the image",
    hint:
      speaker === "bird"
        ? "add siderolabs/bird2 to extensions (Talos 1.12 or later has it)"
        : "add a custom extension with frr in its name, enable it, or set bgpSpeaker: none",
  });
}
