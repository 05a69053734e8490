import assert from "node:assert/strict";
import { stringify } from "yaml";
import { readPatchFiles } from "../../../../../../src/features/import/cli/new-stack.ts";
import { projectFolder } from "../../../../../../src/setup/places.js";
import { mainDocumentOf } from "../../../../../../src/talos/config/configuration-diff.ts";
import { importForeign, type Open, sharedWith } from "../../../../../support/foreign.ts";

describe("the patch files of an import", () => {
  const texts = {
    "all.yaml": "machine: { network: { nameservers: [192.168.7.1] }, certSANs: [a.example.net] }\n",
    "etcd.yaml": "cluster: { etcd: { extraArgs: { election-timeout: '5000' } } }\n",
    "subnet.yaml": "machine: { kubelet: { nodeIP: { validSubnets: [192.168.0.0/16] } } }\n",
    "rack.yaml": "machine: { nodeLabels: { rack: r2 } }\n",
    "login.yaml": "machine: { registries: { config: { r.example.net: { auth: { password: abc-1 } } } } }\n",
    "old.yaml": "machine: { sysctls: { vm.nr_hugepages: '64' } }\n",
  };

  it("stay files for the nodes that run them, and the import adds what they lack", async () => {
    const more = { machine: { certSANs: ["b.example.net"], sysctls: { "vm.nr_hugepages": "1024" } } };
    const node = (name: string, number: number, role: string, patches: string[]) => {
      return { name, address: `192.168.7.${number}/24`, dhcp: true, role, patches };
    };
    const spec = {
      endpoint: "https://192.168.7.11:6443",
      patches: [texts["all.yaml"], texts["login.yaml"], more],
      nodes: [
        node("one", 11, "controlplane", [texts["etcd.yaml"], texts["subnet.yaml"]]),
        node("two", 21, "worker", [texts["rack.yaml"]]),
        node("three", 22, "worker", []),
      ],
    };
    const patchFiles = new Map(Object.entries(texts));
    const { config, error, changes, warnings, text } = await importForeign(spec, sharedWith(), { patchFiles });
    assert.deepEqual([error?.message, changes], [undefined, []]);
    const { machine, metal, kept } = config;
    assert.deepEqual(
      [machine.patches[0], machine.dnsServers, machine.controlPlanePatches, kept.nodes.one.patches, metal[1].patches],
      ["@all.yaml", undefined, ["@etcd.yaml"], ["@subnet.yaml"], ["@rack.yaml"]],
    );
    assert.deepEqual(machine.patches[1].machine.certSANs, ["b.example.net"]);
    assert.doesNotMatch(text, /abc-1|a\.example\.net|election-timeout/);
    assert.deepEqual(
      warnings.filter((each) => each.includes("does not use")),
      [
        "the stack file does not use login.yaml, because it contains a secret in plain text",
        "the stack file does not use old.yaml, because one has another machine.sysctls.vm.nr_hugepages",
      ],
    );
  });

  it("must be patches in the project", () => {
    const read = (name: string) => () => readPatchFiles([`${projectFolder}/${name}`], projectFolder);
    assert.throws(read("missing.yaml"), { message: "--patch: missing.yaml does not exist" });
    assert.throws(
      read("../a.yaml"),
      /--patch: \.\.\/a\.yaml is not a valid file name; allowed: a relative path in the folder/,
    );
    assert.throws(read("LICENSE"), /--patch: LICENSE /);
  });

  /** Imports a single node that runs `a.yaml`. */
  async function importWith(patch: object, others: Record<string, string> = {}, later: object[] = []) {
    const nodes = [{ name: "one", address: "192.168.7.11/24", dhcp: true }];
    const spec = { endpoint: "https://192.168.7.11:6443", format: "v1.11.0", patches: [patch, ...later], nodes };
    const patchFiles = new Map(Object.entries({ "a.yaml": stringify(patch), ...others }));
    const result = await importForeign(spec, sharedWith(), { patchFiles });
    assert.deepEqual([result.error?.message, result.changes], [undefined, []]);
    return {
      ...result,
      reasons: result.warnings.flatMap((each) => /does not use .*?, because (.*)/.exec(each)?.[1] ?? []),
    };
  }

  const disabled = { proxy: { disabled: true }, coreDNS: { disabled: true } };
  const filter = (cidr: string) => ({ kubelet: { nodeIP: { validSubnets: [cidr] } } });
  const mixed: [what: string, machine: object, reason: RegExp, later?: object[]][] = [
    ["Orrery's value", filter("192.168.7.0/24"), /^$/],
    [
      "another value",
      { install: { extraKernelArgs: ["quiet"] } },
      /^machine\.install\.extraKernelArgs is .* copied its settings$/,
    ],
    ["an installer", { install: { image: "ghcr.io/siderolabs/installer:v1.13.9" } }, /^machine\.install\.image is /],
    [
      "a host name",
      { network: { hostname: "one" } },
      /^it only fits single nodes, but new nodes also need its cluster\./,
    ],
    ["a link", { network: { interfaces: [{ interface: "eno1", dhcp: true }] } }, /^it has links/],
    [
      "a list that another patch extends",
      filter("192.168.7.0/24"),
      /^one has another /,
      [{ machine: filter("!192.168.7.9/32") }],
    ],
  ];
  for (const [what, machine, reason, later] of mixed) {
    it(`reach a reinstalled node if they also have a managed setting: ${what}`, async () => {
      const { planned, plan, reasons } = await importWith({ machine, cluster: disabled }, {}, later);
      const { cluster }: Open = mainDocumentOf(planned("one", { kept: undefined }));
      assert.deepEqual([cluster.proxy.disabled, cluster.coreDNS.disabled], [true, true]);
      assert.match(reasons.join(), reason);
      for (const edits of [{ kept: undefined }, { provided: ["cni"] }]) {
        assert.doesNotMatch(String(plan(edits).patchWarnings), /without DNS/);
      }
    });
  }

  it("give the first worker the settings that every node needs", async () => {
    const machine = { registries: { mirrors: { "docker.io": { endpoints: ["https://mirror.example.net"] } } } };
    const { config } = await importWith({ machine, cluster: { etcd: { advertisedSubnets: ["192.168.7.0/24"] } } });
    assert.deepEqual([config.machine.controlPlanePatches, config.machine.workerPatches], [["@a.yaml"], [{ machine }]]);
  });

  it("apply to the first worker, except for the settings of control planes and disks", async () => {
    const machine = { network: { nameservers: ["192.168.7.53"] }, sysctls: { "vm.swappiness": "1" } };
    const common = { kubelet: { extraConfig: { imageMaximumGCAge: "24h" } }, nodeLabels: { rack: "r1" } };
    const own = {
      features: { kubernetesTalosAPIAccess: { enabled: true, allowedRoles: ["os:reader"] } },
      nodeLabels: { "node-role.kubernetes.io/infra": "yes" },
    };
    const cluster = { apiServer: { extraArgs: { "event-ttl": "2h" } } };
    const provisioning = { diskSelector: { match: "!system_disk" }, minSize: "10GiB" };
    const volume = { apiVersion: "v1alpha1", kind: "UserVolumeConfig", name: "bulk", provisioning };
    const { config, warnings } = await importWith({ machine }, {}, [
      { machine: common },
      { machine: own, cluster },
      volume,
    ]);
    const [all, ofControlPlanes] = [config.machine.patches, config.machine.controlPlanePatches].map((each) =>
      JSON.stringify(each),
    );
    assert.match(all ?? "", /^\["@a\.yaml",.*imageMaximumGCAge.*"rack"/);
    for (const word of ["kubernetesTalosAPIAccess", "infra", "event-ttl", "UserVolumeConfig"])
      assert.deepEqual([word, all?.includes(word), ofControlPlanes?.includes(word)], [word, false, true]);
    assert.match(
      warnings.join("\n"),
      /workers that you add do not get UserVolumeConfig, because their hardware can differ/,
    );
  });

  it("give the first worker neither the identity, the devices nor the restricted labels of the only node", async () => {
    const kubelet = { extraArgs: { "provider-id": "proxmox://a/100" } };
    const own = {
      kubelet: { extraArgs: { "node-ip": "192.168.7.11", v: "2" } },
      nodeLabels: { "kubernetes.io/role": "a" },
    };
    const device = {
      apiVersion: "v1alpha1",
      kind: "PCIDriverRebindConfig",
      name: "0000:04:00.0",
      targetDriver: "vfio-pci",
    };
    const { config, plan } = await importWith({ machine: { kubelet } }, {}, [{ machine: own }, device]);
    assert.deepEqual(config.machine.patches, [{ machine: { kubelet: { extraArgs: { v: "2" } } } }]);
    assert.match(JSON.stringify(config.machine.controlPlanePatches), /kubernetes.io\/role.*PCIDriverRebind/);
    assert.match(JSON.stringify(config.metal[0].patches), /^\["@a.yaml",.*node-ip/);
    plan({ metal: [...config.metal, { name: "two", role: "worker", suffix: 21, installDisk: "/dev/sda" }] });
  });

  it("can repeat the cluster's ranges, and are named as encrypted or as JSON patches", async () => {
    const { config, reasons } = await importWith(
      { cluster: { network: { cni: { name: "none" }, podSubnets: ["10.244.0.0/16"] } } },
      {
        "encrypted.yaml": `${texts["login.yaml"].replace("abc-1", '"ENC[AES256_GCM,data:AAAA]"')}sops: { version: 3.13.1 }`,
        "json.yaml": "- { op: remove, path: /cluster/apiServer/admissionControl }",
      },
    );
    assert.deepEqual([config.machine.patches, reasons], [["@a.yaml"], ["it is encrypted", "it is a JSON patch"]]);
  });
});
