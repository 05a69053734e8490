import assert from "node:assert/strict";
import { parse } from "smol-toml";
import { parse as parseYaml } from "yaml";
import { specificPatches } from "../../../../../src/features/downstream/plan/cluster-api-patches.ts";
import { poolsOf } from "../../../../../src/model/machine-groups.ts";
import { exampleCluster } from "../../../features/downstream/resources/example.ts";
import { document, findings, generated } from "../planned.ts";

const path = "/etc/cri/conf.d/20-customization.part";
const file = (content: string, op = "create") => ({ machine: { files: [{ path, op, content }] } });
const withPatches = (...patches: object[]) => generated({ machine: { patches } });
const settingsOf = (content: string) => JSON.parse(JSON.stringify(parse(content)));

describe("settings of containerd in patches", () => {
  it("are merged into Orrery's file, and override its values", () => {
    const { files } = withPatches(
      file('[metrics]\n  address = "0.0.0.0:11234"\n'),
      file(
        '[plugins."io.containerd.cri.v1.images"]\ndiscard_unpacked_layers = true\nmax_concurrent_downloads = 6',
        "append",
      ),
    ).machine;
    assert.deepEqual(
      files.map(({ op }: { op: string }) => op),
      ["create"],
    );
    assert.deepEqual(settingsOf(files[0].content), {
      metrics: { address: "0.0.0.0:11234" },
      plugins: {
        "io.containerd.cri.v1.images": { discard_unpacked_layers: true, max_concurrent_downloads: 6 },
        "io.containerd.cri.v1.runtime": { device_ownership_from_security_context: true },
      },
    });
    assert.match(files[0].content, /^max_concurrent_downloads = 6$/m);
  });

  it("change nothing if Orrery already sets them", () => {
    const same = file('[plugins."io.containerd.cri.v1.images"]\ndiscard_unpacked_layers = false');
    assert.deepEqual(withPatches(same).machine.files, withPatches().machine.files);
  });

  it("replace the file after it was deleted", () => {
    const { files } = withPatches({ machine: { files: [{ path, $patch: "delete" }] } }, file("[metrics]\n")).machine;
    assert.deepEqual(
      files.map(({ content }: { content: string }) => content),
      ["[metrics]\n"],
    );
  });

  it("must be TOML", () => {
    assert.deepEqual(findings([file("[metrics]\naddress: a")]), [
      "[0].machine.files[0].content: is not valid TOML in line 2, and nodes would not boot",
    ]);
  });
});

describe("a deletion in a patch", () => {
  const label = "node.kubernetes.io/exclude-from-external-load-balancers";
  const deletion = { machine: { nodeLabels: { [label]: { $patch: "delete" } } } };

  it("can name a label that Orrery also deletes", () => {
    assert.deepEqual(generated({ machine: { controlPlanePatches: [deletion] } }).machine.nodeLabels, {
      ...withPatches().machine.nodeLabels,
    });
  });
});

describe("the size of a node's pod range", () => {
  const [legacy, ipv4, ipv6] = ["", "-ipv4", "-ipv6"].map((family) => `node-cidr-mask-size${family}`) as string[];
  const flags = (extraArgs: object) => ({ cluster: { controllerManager: { extraArgs } } });
  const flagsOf = (value: Record<string, unknown>) => generated(value).cluster.controllerManager.extraArgs;
  const deletion = { [legacy]: { $patch: "delete" } };

  it("has only the flag of the cluster's family, because Talos 1.14 adds that one", () => {
    assert.deepEqual(flagsOf({ release: "next" }), { [ipv4]: "24" });
    const ranges = { nodeSubnets: ["fd11::/64"], podSubnets: ["fd12::/56"], serviceSubnets: ["fd13::/112"] };
    const network = { mode: "external", gateways: ["fd11::1"], vip: "fd11::10", ...ranges };
    assert.deepEqual(flagsOf({ network }), { [ipv6]: "64" });
  });

  const cases: [what: string, patches: object[], size: string][] = [
    ["sets the legacy flag", [{ [legacy]: 25 }], "25"],
    ["sets the flag of the family", [{ [ipv4]: "25" }], "25"],
    ["sets both", [{ [ipv4]: "26" }, { [legacy]: "25" }], "26"],
    ["replaces the legacy flag of earlier versions", [{ [ipv4]: "26" }, deletion], "26"],
    ["deletes it", [deletion], "24"],
    ["deletes it and sets it again", [deletion, { [legacy]: "25" }], "25"],
    ["deletes all flags in between", [{ [legacy]: "25" }, { $patch: "delete" }, { [ipv4]: "26" }], "26"],
  ];
  for (const [what, patches, size] of cases) {
    it(`keeps its value if a patch ${what}`, () => {
      assert.deepEqual(flagsOf({ machine: { controlPlanePatches: patches.map(flags) } }), { [ipv4]: size });
    });
  }

  it("only gets another flag in a downstream cluster with Talos 1.14, because a changed patch replaces machines", () => {
    const patch = flags({ [legacy]: "25" });
    const patchesFor = (talos: string, role: "controlplane" | "worker") =>
      specificPatches(
        exampleCluster("media", { patches: [patch] }, { talos, ...versions }),
        poolsOf(exampleCluster("media").config)[role === "worker" ? 1 : 0],
      ).map((text) => parseYaml(text));
    const versions = { kubernetes: "1.36.4", cilium: "1.20.5" };
    assert.deepEqual(patchesFor("v1.13.9", "controlplane"), [patch]);
    assert.deepEqual(patchesFor("v1.14.1", "worker"), [patch]);
    assert.deepEqual(patchesFor("v1.14.1", "controlplane"), [patch, flags({ ...deletion, [ipv4]: "25" })]);
  });

  it("refuses flags that do not fit the families", () => {
    const exits = "does not fit the pod ranges or the other flags for them, so the controller manager would exit";
    const path = "[0].cluster.controllerManager.extraArgs";
    assert.deepEqual(findings([flags({ [ipv6]: "64" })]), [`${path}.${ipv6}: ${exits} (expected ${ipv4})`]);
    assert.deepEqual(findings([flags({ [legacy]: "24" })], { network: { mode: "vlan" } }), [
      `${path}.${legacy}: ${exits} (expected ${ipv6} and ${ipv4})`,
    ]);
  });
});

describe("lists in patches", () => {
  const servers = { machine: { network: { nameservers: ["192.168.1.53"] }, time: { servers: ["192.168.1.1"] } } };

  it("replace the default name and time servers", () => {
    const { network, time } = withPatches(servers).machine;
    assert.deepEqual([network.nameservers, time.servers], [["192.168.1.53"], ["192.168.1.1"]]);
  });

  it("add to the servers of the cluster's own keys", () => {
    const machine = { dnsServers: ["9.9.9.9"], ntpServers: ["192.168.1.1"], patches: [servers] };
    const { network, time } = generated({ machine }).machine;
    assert.deepEqual([network.nameservers, time.servers], [["9.9.9.9", "192.168.1.53"], ["192.168.1.1"]]);
  });

  it("do not double names, or the exemption that Talos generates", () => {
    const configuration = { exemptions: { namespaces: ["kube-system", "storage"] } };
    const { machine, cluster } = withPatches({
      machine: { certSANs: ["192.168.1.10", "api.example.net"] },
      cluster: { apiServer: { admissionControl: [{ name: "PodSecurity", configuration }] } },
    });
    assert.deepEqual(machine.certSANs, ["192.168.1.10", "api.example.net"]);
    assert.deepEqual(cluster.apiServer.admissionControl[0].configuration.exemptions.namespaces, [
      "kube-system",
      "storage",
    ]);
  });

  it("keep an entry whose earlier copy was deleted", () => {
    const configuration = { exemptions: { namespaces: ["kube-system"] } };
    const { cluster } = withPatches(
      { cluster: { apiServer: { admissionControl: { $patch: "delete" } } } },
      { cluster: { apiServer: { admissionControl: [{ name: "PodSecurity", configuration }] } } },
    );
    assert.deepEqual(cluster.apiServer.admissionControl, [{ name: "PodSecurity", configuration }]);
  });

  it("replace the mount of an add-on, and an earlier kernel module", () => {
    const mount = { destination: "/var/lib/longhorn", type: "bind", source: "/var/mnt/data", options: ["bind"] };
    const module = { name: "nbd", parameters: ["nbds_max=4"] };
    const patches = [
      { machine: { kernel: { modules: [{ name: "nbd" }, { name: "vfio" }] } } },
      { machine: { kubelet: { extraMounts: [mount] }, kernel: { modules: [module] } } },
    ];
    const { kubelet, kernel } = generated({ addons: { longhorn: true }, machine: { patches } }).machine;
    assert.deepEqual([kubelet.extraMounts, kernel.modules], [[mount], [{ name: "vfio" }, module]]);
  });
});

describe("deletions in patches", () => {
  const deletion = { machine: { kubelet: { extraArgs: { "rotate-server-certificates": { $patch: "delete" } } } } };
  const hint = "(remove the deletion, or move it to the patches of the nodes that have the setting)";

  it("remove what Talos generates", () => {
    const controlPlanePatches = [{ cluster: { apiServer: { admissionControl: { $patch: "delete" } } } }];
    assert.equal("admissionControl" in generated({ machine: { controlPlanePatches } }).cluster.apiServer, false);
  });

  it("are refused for a key that the configuration does not have", () => {
    assert.deepEqual(findings([{ machine: { kubelet: { extraArgs: { "max-pods": "200" } } } }, deletion]), [
      `[1]: Talos rejects it: cannot delete machine.kubelet.extraArgs.rotate-server-certificates, which is not in the configuration ${hint}`,
    ]);
  });

  it("are accepted for a key of an add-on", () => {
    assert.deepEqual(findings([deletion], { addons: { "kubelet-csr-approver": true } }), []);
  });

  it("are refused on workers for a key of control planes", () => {
    const patch = { cluster: { apiServer: { admissionControl: { $patch: "delete" } } } };
    assert.deepEqual(findings([patch], { workers: { wk: { count: 1 } } }), [
      "[0]: Talos rejects it: cannot delete cluster.apiServer.admissionControl, which is not in the configuration (move it to machine.controlPlanePatches)",
    ]);
  });
});

describe("documents in patches", () => {
  it("can be completed by a later patch, also next to an invalid one", () => {
    const patches = [{}, { url: "tcp://192.168.1.2:514" }].map((part) =>
      document("KmsgLogConfig", { name: "logs", ...part }),
    );
    assert.deepEqual(findings([...patches, {}, { machine: { nodeLabels: { a: "b c" } } }]), [
      '[3]: Talos rejects it: invalid machine node labels; label value "b c" is invalid',
      "warning: [2]: is empty and has no effect (add settings to the patch or its file, or remove it from the list)",
    ]);
  });

  it("are checked together with those of Orrery", () => {
    const encryption = { provider: "luks2", keys: [{ slot: 0, kms: { endpoint: "https://kms.example.net" } }] };
    assert.deepEqual(
      findings([document("VolumeConfig", { name: "STATE", encryption })], { machine: { diskEncryption: "nodeID" } }),
      ["[0]: Talos rejects it: duplicate key slot 0 (set either machine.diskEncryption or a patch)"],
    );
  });

  it("are checked for a release with Talos 1.14", () => {
    assert.deepEqual(findings([{ machine: { sysctl: {} } }], { release: "next" }), [
      '[0].machine.sysctl: Talos rejects it: unknown key (did you mean "sysctls"?)',
    ]);
  });
});
