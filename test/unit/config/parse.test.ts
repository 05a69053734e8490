import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { ConfigError } from "../../../src/config/index.ts";
import { parseCluster, parseShared } from "../../support/parse.ts";
import { sharedValue } from "../../support/site.ts";

/** Returns the lines of the message after the summary, without file and key. */
function problemLines(parse: () => unknown, place: string): string[] {
  try {
    parse();
  } catch (error) {
    assert.ok(error instanceof ConfigError, String(error));
    const [count, ...lines] = error.message.split("\n");
    const number = lines.length === 1 ? "1 problem" : `${lines.length} problems`;
    assert.equal(count, `${number} in the configuration:`);
    return lines.map((line) => {
      assert.ok(line.startsWith(`  ${place}`), line);
      return line.slice(place.length + 2).replace(/^\./, "");
    });
  }
  return [];
}

function cluster(value: Record<string, unknown>): string[] {
  const parse = () => parseCluster({ id: 102, release: "stable", ...value }, "Pulumi.luna.yaml", "luna");
  return problemLines(parse, "Pulumi.luna.yaml: orrery:cluster");
}

function shared(value: Record<string, unknown>): string[] {
  return problemLines(() => parseShared(sharedValue(value), "Pulumi.shared.yaml"), "Pulumi.shared.yaml: orrery:shared");
}

const externalNetwork = {
  mode: "external",
  nodeSubnets: ["192.168.1.0/24"],
  gateways: ["192.168.1.1"],
  vip: "192.168.1.10",
  podSubnets: ["10.0.0.0/16"],
  serviceSubnets: ["10.96.0.0/16"],
};

describe("parseCluster", () => {
  const valid: { name: string; value: Record<string, unknown> }[] = [
    { name: "id and release alone", value: {} },
    { name: "an external network", value: { network: externalNetwork } },
    {
      name: "an add-on that is enabled, disabled, and configured",
      value: { addons: { a: true, b: false, c: { values: {} } } },
    },
    { name: "the lowest ID", value: { id: 1 } },
    { name: "the highest ID", value: { id: 254 } },
    {
      name: "an install disk by path and by selector",
      value: {
        metal: [
          { role: "worker", suffix: 41, installDisk: "/dev/sda" },
          { role: "worker", suffix: 42, installDisk: { type: "nvme" } },
        ],
      },
    },
  ];
  for (const { name, value } of valid) {
    it(`takes ${name}`, () => assert.deepEqual(cluster(value), []));
  }

  it("uses the stack's name as the cluster's name by default", () => {
    assert.equal(parseCluster({ id: 1, release: "stable" }, "Pulumi.luna.yaml", "luna").name, "luna");
    assert.equal(parseCluster({ id: 1, release: "stable", name: "moon" }, "Pulumi.luna.yaml", "luna").name, "moon");
  });

  const invalid: { value: Record<string, unknown>; says: string[] }[] = [
    { value: { id: "102" }, says: ['id: must be a number (found "102", expected 1 to 254; write it without quotes)'] },
    { value: { id: 255 }, says: ["id: is too large (found 255, expected 1 to 254)"] },
    { value: { id: 0 }, says: ["id: is too small (found 0, expected 1 to 254)"] },
    { value: { id: 1.5 }, says: ["id: must be a whole number (found 1.5, expected 1 to 254)"] },
    { value: { id: undefined }, says: ["id: is missing (expected 1 to 254)"] },
    { value: { release: undefined }, says: ["release: is missing (expected text)"] },
    { value: { release: 1.31 }, says: ['release: must be text (found 1.31; write it in quotes: "1.31")'] },
    {
      value: { rollout: { workerAtOnce: 2 } },
      says: ['rollout.workerAtOnce: unknown key (did you mean "workersAtOnce"?)'],
    },
    {
      value: { network: { mode: "vlam" } },
      says: ['network.mode: is not valid (found "vlam", expected sdn, vlan or external; did you mean "vlan"?)'],
    },
    { value: { network: {} }, says: ["network.mode: is missing (expected sdn, vlan or external)"] },
    {
      value: { network: { mode: "sdn", vlanId: 7 } },
      says: ['network.vlanId: unknown key ("vlanId" belongs to mode vlan or external)'],
    },
    {
      value: { network: { ...externalNetwork, gateways: [] } },
      says: ["network.gateways: has too few entries (found [], expected at least 1)"],
    },
    {
      value: { network: { ...externalNetwork, vip: "192.168.1" } },
      says: ['network.vip: is not valid (found "192.168.1", expected an IPv4 or IPv6 address)'],
    },
    {
      value: { network: { ...externalNetwork, podSubnets: ["10.0.0.0"] } },
      says: [
        'network.podSubnets[0]: is not valid (found "10.0.0.0", expected a range in CIDR notation such as "10.0.0.0/24")',
      ],
    },
    {
      value: { network: { mode: "sdn", bgp: { peer: "10.0.0.1" } } },
      says: ['network.bgp.peer: is not valid (found "10.0.0.1", expected an IPv6 address)'],
    },
    {
      value: { workers: { GPU: { count: 1 } } },
      says: [
        'workers.GPU: is not a valid name here (found "GPU", expected up to 32 lower-case letters, digits and dashes)',
      ],
    },
    {
      value: { contacts: "me@example.net" },
      says: ['contacts: must be a list (found "me@example.net"; write it as a list, even with one entry)'],
    },
    {
      value: { rollout: null },
      says: ["rollout: must be keys and values (found null; set a value or remove the key)"],
    },
    { value: { purpose: 1 }, says: ['purpose: must be text (found 1; write it in quotes: "1")'] },
    {
      value: { machine: { scheduleOnControlPlanes: "true" } },
      says: ['machine.scheduleOnControlPlanes: must be true or false (found "true"; write it without quotes)'],
    },
    {
      value: { machine: { oidc: { issuerUrl: "http://x", clientId: "" } } },
      says: [
        'machine.oidc.issuerUrl: is not valid (found "http://x", expected a URL with https://, without query and fragment)',
        "machine.oidc.clientId: is empty (expected text)",
      ],
    },
    { value: { nodes: { memoryMiB: 0 } }, says: ["nodes.memoryMiB: is too small (found 0, expected 1 to 4194304)"] },
    {
      value: { addons: { cilium: { setings: {} } } },
      says: ['addons.cilium.setings: unknown key (did you mean "settings"?)'],
    },
    { value: { addons: { cilium: 5 } }, says: ["addons.cilium: must be true or false or keys and values (found 5)"] },
    {
      value: { addons: { cilium: "yes" } },
      says: ['addons.cilium: must be true or false or keys and values (found "yes"; write true)'],
    },
    {
      value: { addons: { cilium: null } },
      says: ["addons.cilium: must be true or false or keys and values (found null; write true)"],
    },
    {
      value: { nodes: { memoryMiB: "8Gi", diskGiB: "1T" }, rollout: { healthTimeoutSeconds: "15m" } },
      says: [
        'nodes.memoryMiB: must be a number (found "8Gi", expected 1 to 4194304; write 8192, without a unit)',
        'nodes.diskGiB: must be a number (found "1T", expected 1 to 9999; write 1024, without a unit)',
        'rollout.healthTimeoutSeconds: must be a number (found "15m", expected 30 to 86400; write 900, without a unit)',
      ],
    },
    {
      value: { machine: { kubelet: {}, cores: 4 } },
      says: [
        "machine.kubelet: unknown key (other settings of Talos belong in machine.patches)",
        'machine.cores: unknown key ("cores" belongs in controlPlanes, nodes or workers.<name>)',
      ],
    },
    {
      value: { kubernetes: "1.33.0" },
      says: [`kubernetes: unknown key ("kubernetes" belongs in releases.<name> in Pulumi.shared.yaml)`],
    },
    {
      value: { addons: ["cilium", "argocd"] },
      says: ['addons: must be keys and values (found ["cilium","argocd"]; write { cilium: true, argocd: true })'],
    },
    {
      value: { addons: { cilium: { version: "1.19.0" } } },
      says: ["addons.cilium.version: unknown key (values of the chart belong in values, everything else in settings)"],
    },
    {
      value: { network: { ...externalNetwork, nodeSubnets: "192.168.1.0/24" } },
      says: ['network.nodeSubnets: must be a list (found "192.168.1.0/24"; write it as a list, even with one entry)'],
    },
    {
      value: { controlPlanes: { suffixes: "11-13" }, workers: { wk: { suffixes: ["21-23"] } } },
      says: [
        'controlPlanes.suffixes: must be a list (found "11-13"; write [11, 12, 13])',
        'workers.wk.suffixes[0]: must be a number (found "21-23"; write each number: 21, 22, 23)',
      ],
    },
    {
      value: { workers: { count: 3, memoryMiB: 8192 } },
      says: [
        "workers.count: needs a name above it (write it one level deeper, as workers.<name>.count)",
        "workers.memoryMiB: needs a name above it (write it one level deeper, as workers.<name>.memoryMiB)",
      ],
    },
    {
      value: { workers: [{ name: "wk", count: 3 }] },
      says: [
        'workers: must be keys and values (found [{"name":"wk","count":3}]; remove the dashes, and write each name as a key)',
      ],
    },
    { value: { network: "vlan" }, says: ["network: must be keys and values (write { mode: vlan })"] },
    {
      value: { machine: { patches: { machine: {} } } },
      says: ['machine.patches: must be a list (found {"machine":{}}; begin each entry with a dash and a space)'],
    },
    {
      value: { nodes: { memoryMiB: "16_384" } },
      says: ['nodes.memoryMiB: must be a number (found "16_384", expected 1 to 4194304; write 16384)'],
    },
    {
      value: { name: "lun\u0430" },
      says: [
        'name: is not valid (found "lun\u0430", expected up to 32 lower-case letters, digits and dashes, starting with a letter and not ending with a dash, except default; type it again: \u0430 is an unusual character (U+0430))',
      ],
    },
    ...[
      { value: { masters: {} }, hint: 'did you mean "controlPlanes"?' },
      { value: { talosVersion: "v1.12.0" }, hint: '"talos" belongs in releases.<name> in Pulumi.shared.yaml' },
      { value: { argocd: true }, hint: "add-ons belong in addons" },
      { value: { cluster: {} }, hint: "settings of Talos belong in machine.patches" },
      { value: { "x-common": { cores: 4 } }, hint: "move anchors above config, to the beginning of the file" },
    ].map(({ value, hint }) => ({
      value,
      says: [`${Object.keys(value)[0]}: unknown key (${hint})`],
    })),
    {
      value: { nodes: 3, controlPlanes: ["lunacp01"] },
      says: [
        'controlPlanes: must be keys and values (found ["lunacp01"]; write { count: 1 })',
        "nodes: must be keys and values (found 3; set the number of nodes as count in controlPlanes and workers.<name>)",
      ],
    },
    {
      value: { workers: { wk: { "count:3": null } } },
      says: [`workers.wk["count:3"]: unknown key (write a space after count:)`],
    },
    { value: { protect: "enabled" }, says: ['protect: must be true or false (found "enabled"; write true)'] },
    { value: { protect: "off" }, says: ['protect: must be true or false (found "off"; write false)'] },
    {
      value: { controlPlanes: 3 },
      says: ["controlPlanes: must be keys and values (found 3; write { count: 3 })"],
    },
    {
      value: { workers: 3 },
      says: ["workers: must be keys and values (found 3; write { wk: { count: 3 } }, which names a pool)"],
    },
    { value: { labels: 3 }, says: ["labels: must be keys and values (found 3)"] },
    {
      value: { metal: [{ role: "workr", suffix: 41, installDisk: "sda" }] },
      says: [
        'metal[0].role: is not valid (found "workr", expected controlplane or worker; did you mean "worker"?)',
        'metal[0].installDisk: is not valid (found "sda", expected a device path such as "/dev/disk/by-id/nvme-eui.0025388b")',
      ],
    },
    {
      value: { machine: { patches: [{ machine: { token: { secure: "AAAB" } } }] } },
      says: [
        "machine.patches[0].machine.token: is a secret inside an object, which Pulumi would not keep secret (use a flat key: pulumi config set --secret orrery:<name>)",
      ],
    },
    {
      value: { name: "Luna" },
      says: [
        'name: is not valid (found "Luna", expected up to 32 lower-case letters, digits and dashes, starting with a letter and not ending with a dash, except default)',
      ],
    },
  ];
  for (const { value, says } of invalid) {
    it(`says ${says[0]}`, () => assert.deepEqual(cluster(value), says));
  }

  it("reports all problems together", () => {
    const found = cluster({ id: "1", releese: "x", network: { mode: "sdnn" }, workers: { wk: { count: -1 } } });
    assert.deepEqual(
      found.map((line) => line.split(":")[0]),
      ["id", "network.mode", "workers.wk.count", "releese"],
    );
  });

  for (const name of ["Luna_2", "default", "a-cluster-with-more-than-32-letters"]) {
    it(`rejects the stack name ${name}, which Talos or Cilium would not accept`, () => {
      const file = `Pulumi.${name}.yaml`;
      const parse = () => parseCluster({ id: 1, release: "stable" }, file, name);
      assert.deepEqual(problemLines(parse, `${file}: orrery:cluster`), [
        `name: is not a valid cluster name (found "${name}", expected up to 32 lower-case letters, digits and dashes, starting with a letter and not ending with a dash, except default; the default is the stack's name; set another one)`,
      ]);
    });
  }

  it("reports a missing object", () => {
    const parse = () => parseCluster(undefined, "Pulumi.luna.yaml", "luna");
    assert.deepEqual(problemLines(parse, "Pulumi.luna.yaml: orrery:cluster"), [
      ": is missing (expected keys and values)",
    ]);
  });

  it("shortens long values", () => {
    const [line] = cluster({ contacts: "x".repeat(500) });
    assert.ok(line && line.length < 200, line);
  });
});

describe("parseShared", () => {
  const proxmox = sharedValue().proxmox as Record<string, unknown>;
  const stable = (sharedValue().releases as Record<string, Record<string, unknown>>).stable;
  const release = (changes: Record<string, unknown>) => ({ releases: { stable: { ...stable, ...changes } } });

  it("accepts valid values", () => assert.deepEqual(shared({}), []));

  it("returns the same releases as the outputs of the shared stack", () => {
    const parsed = parseShared(sharedValue(), "Pulumi.shared.yaml").releases.stable;
    assert.ok(isDeepStrictEqual(parsed, JSON.parse(JSON.stringify(parsed))));
  });

  const invalid: { value: Record<string, unknown>; says: string[] }[] = [
    {
      value: { proxmox: { ...proxmox, hosts: {} } },
      says: ["proxmox.hosts: is not valid (found {}, expected at least one host)"],
    },
    {
      value: { proxmox: { ...proxmox, diskStorage: "disk" } },
      says: [
        'proxmox.diskStorage: storage does not exist (found "disk", expected files or disks; did you mean "disks"?)',
      ],
    },
    {
      value: { proxmox: { ...proxmox, imageStorage: "disks" } },
      says: [
        'proxmox.imageStorage: storage holds no boot images (found "disks", expected a storage with content "iso")',
      ],
    },
    {
      value: { proxmox: { ...proxmox, hosts: { pve01: { diskStorage: "files", addresses: ["10.255.0.1"] } } } },
      says: [
        'proxmox.hosts.pve01.diskStorage: storage holds no VM disks (found "files", expected a storage with content "images")',
      ],
    },
    {
      value: {
        proxmox: { ...proxmox, pciMappings: { igpu: [{ host: "pve04", id: "8086:46a6", path: "0000:00:02.0" }] } },
      },
      says: [
        'proxmox.pciMappings.igpu[0].host: host does not exist (found "pve04", expected pve01, pve02 or pve03; did you mean "pve01"?)',
      ],
    },
    {
      value: { sdn: { exitNodes: ["pve01", "pve9"], primaryExitNode: "pve02" } },
      says: [
        'sdn.exitNodes[1]: host does not exist (found "pve9", expected pve01, pve02 or pve03; did you mean "pve01"?)',
        'sdn.primaryExitNode: exit node does not exist (found "pve02", expected pve01 or pve9; did you mean "pve01"?)',
      ],
    },
    {
      value: release({ kubernetes: "1.36.0" }),
      says: [
        'releases.stable.kubernetes: does not run on Talos v1.12.0 (found "1.36.0", expected Kubernetes 1.30 to 1.35 on Talos 1.12)',
      ],
    },
    {
      value: release({ kubernetes: "1.29.9" }),
      says: [
        'releases.stable.kubernetes: does not run on Talos v1.12.0 (found "1.29.9", expected Kubernetes 1.30 to 1.35 on Talos 1.12)',
      ],
    },
    {
      value: release({ talos: "v1.16.0", kubernetes: "1.36.8" }),
      says: [
        'releases.stable.talos: is not a supported Talos version (found "v1.16.0", expected Talos 1.11, 1.12, 1.13, 1.14 or 1.15; update Orrery, or set allowNewerTalos: true in the release to try it)',
      ],
    },
    {
      value: release({ talos: "v1.16.0", allowNewerTalos: true, kubernetes: "1.32.10" }),
      says: [
        'releases.stable.kubernetes: does not run on Talos v1.16.0 (found "1.32.10", expected Kubernetes 1.34 to 1.39 on Talos 1.16)',
      ],
    },
    {
      value: release({ talos: "v1.10.3" }),
      says: [
        'releases.stable.talos: is not a supported Talos version (found "v1.10.3", expected Talos 1.11, 1.12, 1.13, 1.14 or 1.15)',
      ],
    },
    {
      value: release({ kubernetes: 1.3 }),
      says: ['releases.stable.kubernetes: must be text (found 1.3; write a version such as "1.31.4")'],
    },
    {
      value: release({ talos: "v1.12" }),
      says: ['releases.stable.talos: is not valid (found "v1.12", expected a Talos version such as "v1.11.5")'],
    },
    {
      value: release({ customExtensions: [{ name: "frr", image: "example.net/frr:1" }], bgpSpeaker: "frr" }),
      says: [
        'releases.stable.customExtensions[0]: is not available in an Image Factory (found "frr"; use image.source imager, or disable the extension with enabled: false)',
      ],
    },
    {
      value: release({ extensions: [] }),
      says: [
        'releases.stable.bgpSpeaker: has no extension in the image (found "bird"; add siderolabs/bird2 to extensions (Talos 1.12 or later has it))',
      ],
    },
    {
      value: release({ customExtensions: [{ name: "frr", image: "x/frr:1", enabled: false }], bgpSpeaker: "frr" }),
      says: [
        'releases.stable.bgpSpeaker: has no extension in the image (found "frr"; add a custom extension with frr in its name, enable it, or set bgpSpeaker: none)',
      ],
    },
    {
      value: release({
        image: { source: "imager", repository: "registry.example.net/talos" },
        extensions: [{ name: "siderolabs/bird2", image: "ghcr.io/siderolabs/bird2:2.17.1" }],
        customExtensions: [
          { name: "own", image: "example.net/own:1@sha256:12" },
          { name: "off", image: "example.net/off:1", enabled: false },
        ],
      }),
      says: [
        'releases.stable.customExtensions[0].image: has an invalid digest (found "example.net/own:1@sha256:12"; append @ and the output of: crane digest example.net/own:1)',
      ],
    },
    {
      value: release({ image: { source: "factory", url: "ftp://factory.example.net" } }),
      says: [
        'releases.stable.image.url: is not valid (found "ftp://factory.example.net", expected a URL with https:// or http:// and without path such as "https://factory.talos.dev")',
      ],
    },
    {
      value: release({ image: { source: "imagr" } }),
      says: [
        'releases.stable.image.source: is not valid (found "imagr", expected factory or imager; did you mean "imager"?)',
      ],
    },
  ];
  for (const { value, says } of invalid) {
    it(`says ${says[0]}`, () => assert.deepEqual(shared(value), says));
  }
});
