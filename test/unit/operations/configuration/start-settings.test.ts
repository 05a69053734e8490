import assert from "node:assert/strict";
import { listedChanges } from "../../../../src/features/import/operations/listed-changes.ts";
import { changesBootSettings } from "../../../../src/operations/configuration/boot-settings.ts";
import { lostKeyProblem } from "../../../../src/operations/configuration/encryption-keys.ts";

const none = "machine: {}";
const document = (kind: string, fields: string) => `${none}\n---\n{apiVersion: v1alpha1, kind: ${kind}, ${fields}}`;
const encrypted = (...keys: string[]) => document("VolumeConfig", `name: STATE, encryption: {keys: [${keys}]}`);
const [oldKey, newKey] = ["{slot: 0, static: {passphrase: a}}", "{slot: 1, tpm: {}}"];
const olderEncrypted = `machine: {systemDiskEncryption: {state: {keys: [${oldKey}]}}}`;

describe("settings that are only read at a start", () => {
  const etcd = (fields: string) => `cluster: {etcd: {${fields}}}`;
  const worker = "machine: {type: worker}\n";
  const zfs = "machine: {kernel: {modules: [{name: zfs}]}}";
  const auth = "machine: {registries: {config: {ghcr.io: {auth: {password: a}}}}}";
  const authDocument = document("RegistryAuthConfig", "name: ghcr.io, password: a");
  const quota = document("UserVolumeConfig", "name: data, filesystem: {projectQuotaSupport: true}");
  const pages = (count: string) => `machine: {sysctls: {vm.nr_hugepages: ${count}}}`;
  const forwards = (value: boolean) => `hostDNS: {enabled: true, forwardKubeDNSToHost: ${value}}`;
  const dns = (value: boolean) => `machine: {features: {${forwards(value)}}}`;
  const ethernet = (fields: string) => document("EthernetConfig", `name: eth0, ${fields}`);
  const link = (fields: string) => `machine: {network: {interfaces: [{interface: eth0, ${fields}}]}}`;
  const bond = (fields: string) => document("BondConfig", `name: bond0, ${fields}`);
  const udev = (rule: string) => `machine: {udev: {rules: ['${rule}']}}`;
  const readAhead = (size: number) => `SUBSYSTEM=="bdi", ATTR{read_ahead_kb}="${size}"`;
  const all = ["v1.13.9", "v1.14.1"];
  const cases: [title: string, running: string, next: string, rebooting: string[]][] = [
    ["a flag of etcd", none, etcd("extraArgs: {a: b}"), all],
    ["the image of etcd", none, etcd("image: etcd"), all],
    ["the addresses on which etcd listens", none, etcd("listenSubnets: [10.0.0.0/8]"), all],
    ["quotes around a flag", etcd("extraArgs: {a: 1}"), etcd("extraArgs: {a: '1'}"), []],
    ["the advertised range", none, etcd("advertisedSubnets: [10.0.0.0/8]"), []],
    ["etcd on a worker", worker, worker + etcd("image: etcd"), []],
    ["registry credentials", none, auth, ["v1.13.9"]],
    ["registry credentials in a document", none, authDocument, ["v1.13.9"]],
    ["credentials that move to a document", auth, authDocument, []],
    ["TLS of a registry", none, "machine: {registries: {config: {ghcr.io: {tls: {ca: a}}}}}", []],
    ["a certificate authority", none, document("TrustedRootsConfig", "name: a, certificates: b"), all],
    ["a new module", none, zfs, []],
    ["a removed module", zfs, none, all],
    ["parameters of a module", zfs, document("KernelModuleConfig", "name: zfs, parameters: [a=1]"), all],
    ["a module that moves to a document", zfs, document("KernelModuleConfig", "name: zfs"), []],
    ["huge pages", none, pages("1024"), all],
    ["fewer huge pages in a document", pages("1024"), document("SysctlConfig", "params: {vm.nr_hugepages: '8'}"), all],
    ["huge pages that move to a document", pages("8"), document("SysctlConfig", "params: {vm.nr_hugepages: '8'}"), []],
    ["huge pages of 1 GiB", none, "machine: {sysfs: {kernel.mm.hugepages.hugepages-1048576kB.nr_hugepages: 2}}", all],
    ["no huge pages", none, pages("'0'"), []],
    ["another sysctl", none, "machine: {sysctls: {vm.nr_overcommit_hugepages: 8}}", []],
    ["DNS through the host", dns(false), dns(true), all],
    ["DNS without the host", dns(true), document("ResolverConfig", forwards(false)), all],
    ["DNS settings that move to a document", dns(true), document("ResolverConfig", forwards(true)), []],
    ["a new feature of a link", none, ethernet("features: {rx-gro: false}"), []],
    ["another value of a feature", ethernet("features: {rx-gro: false}"), ethernet("features: {rx-gro: true}"), []],
    ["a removed feature", ethernet("features: {rx-gro: false}"), none, all],
    ["a removed ring", ethernet("rings: {rx: 8, tx: 8}"), ethernet("rings: {rx: 8}"), all],
    ["removed modes of Wake-on-LAN", ethernet("wakeOnLan: [magic]"), ethernet(""), all],
    ["disabled Wake-on-LAN", ethernet("wakeOnLan: [magic]"), ethernet("wakeOnLan: []"), []],
    ["another MTU", link("mtu: 9000"), link("mtu: 1500"), []],
    ["a removed MTU", link("mtu: 9000"), link(""), all],
    ["a removed default MTU", link("mtu: 1500"), link(""), []],
    ["a removed MTU of a VLAN", link("vlans: [{vlanId: 2, mtu: 1400}]"), link("vlans: [{vlanId: 2}]"), all],
    ["an MTU that moves to a document", link("mtu: 9000"), document("LinkConfig", "name: eth0, mtu: 9000"), []],
    ["a removed MAC address", bond("hardwareAddr: '02:00:00:00:00:01'"), bond(""), all],
    ["a removed link", bond("mtu: 9000"), none, []],
    ["a removed attribute of a device", udev(readAhead(1)), none, all],
    [
      "another value of an attribute",
      udev(readAhead(1)),
      document("UdevRulesConfig", `rules: ['${readAhead(2)}']`),
      [],
    ],
    ["a removed rule that only reads an attribute", udev('ATTR{vendor}=="a", MODE="0660"'), none, []],
    ["disks", none, "machine: {disks: [{device: /dev/sdb}]}", all],
    ["quotas of EPHEMERAL", none, "machine: {features: {diskQuotaSupport: true}}", all],
    ["mount options", none, document("VolumeConfig", "name: EPHEMERAL, mount: {secure: false}"), all],
    ["quotas of a volume", document("UserVolumeConfig", "name: data"), quota, all],
    ["a new volume", none, quota, []],
    ["another key of a volume", encrypted(oldKey), encrypted(oldKey, newKey), all],
    ["a key that moves to a document", olderEncrypted, encrypted(oldKey), []],
  ];
  for (const [title, running, next, rebooting] of cases) {
    it(`reboot ${rebooting.join(" and ") || "no version"} for ${title}`, () => {
      assert.deepEqual(
        all.filter((talos) => changesBootSettings(running, next, talos)),
        rebooting,
      );
    });
  }

  it("are listed with their reboot by an import", () => {
    const flag = { path: ["cluster", "etcd", "extraArgs", "a"], running: "1", planned: undefined };
    assert.deepEqual(listedChanges([flag], "v1.14.1"), ['cluster.etcd.extraArgs.a from "1" to nothing, with a reboot']);
  });
});

describe("the keys of an encrypted volume", () => {
  it("cannot all change together", () => {
    const others = ["passphrase: b}", "passphrase: a}, lockToState: true"].map((rest) => `{slot: 0, static: {${rest}}`);
    for (const key of [newKey, oldKey.replace("0", "1"), ...others]) {
      assert.match(lostKeyProblem(olderEncrypted, encrypted(key)) ?? "", /^no key of STATE stays the same/, key);
    }
  });

  it("change in two steps", () => {
    assert.equal(lostKeyProblem(olderEncrypted, encrypted(oldKey, newKey)), undefined);
    assert.equal(lostKeyProblem(encrypted(oldKey, newKey), encrypted(newKey)), undefined);
  });
});
