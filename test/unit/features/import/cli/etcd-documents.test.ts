/** The configurations come from `talosctl` 1.14, with etcd's settings moved to where the source of Talos 1.15 has them. */

import assert from "node:assert/strict";
import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { parse, stringify } from "yaml";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { redactor } from "../../../../../src/config/redaction.ts";
import { locateNodes } from "../../../../../src/features/import/cli/found-nodes.ts";
import { describeCluster, type StackFile } from "../../../../../src/features/import/cli/stack-file.ts";
import { differencesOf, writtenDocuments } from "../../../../../src/features/import/operations/differences.ts";
import type { NodeDetails } from "../../../../../src/features/import/operations/running-node.ts";
import { secretsBundleOf } from "../../../../../src/features/import/operations/secrets-bundle.ts";
import { createAuthority, extendCertificate } from "../../../../../src/operations/certificates/client-certificate.ts";
import { rebootsOn } from "../../../../../src/operations/configuration/boot-settings.ts";
import { changedValues } from "../../../../../src/operations/configuration/changed-values.ts";
import { editedConfiguration } from "../../../../../src/operations/configuration/edited-configuration.ts";
import { publicRecord } from "../../../../../src/operations/configuration/public-values.ts";
import { projectFolder } from "../../../../../src/setup/places.js";
import { parseDocuments } from "../../../../../src/talos/config/configuration-diff.ts";
import { withOlderKeys } from "../../../../../src/talos/config/forms/fold.ts";
import { take } from "../../../../../src/talos/config/forms/paths.ts";
import { patchProblems } from "../../../../../src/talos/config/patches/patch-problems.ts";
import type { Plain } from "../../../../../src/talos/config/patches/stack-patches.ts";
import { generate } from "../../../../../src/talos/config/talosctl-generate.ts";
import { document } from "../../../talos/config/planned.ts";

describe("the etcd documents of Talos 1.15", function () {
  this.timeout(120_000);
  const { shared } = readStackFiles(projectFolder);
  const { talos = "", kubernetes = "" } = shared.releases.stable ?? {};
  const etcd = {
    image: "registry.example.net/etcd:v3.6.5",
    extraArgs: { "election-timeout": "5000" },
    advertisedSubnets: ["192.168.1.0/24"],
    listenSubnets: ["192.168.0.0/16"],
  };
  let older: string;
  let others: Plain[];
  let ca: { crt: string; key: string };
  before(() => {
    const cluster = { cluster: "home", endpoint: "https://192.168.1.11:6443", talos, kubernetes };
    const { text, error } = generate({ ...cluster, role: "controlplane", format: "v1.14" }, [{ cluster: { etcd } }]);
    assert.ok(text && !error, error);
    older = text;
    others = parseDocuments(text);
    ({ ca } = take(others.find(({ kind }) => !kind) ?? {}, "cluster.etcd") as { ca: typeof ca });
  });

  function newer(authority: object = {}, members: object[] = [etcd]): string {
    const documents = [
      ...others,
      document("EtcdCAConfig", { issuingCA: { cert: atob(ca.crt), key: atob(ca.key) }, ...authority }),
      ...members.map((member) => document("EtcdMemberConfig", member)),
    ];
    return documents.map((each) => stringify(each)).join("---\n");
  }

  async function imported(configuration: string, version: string = talos): Promise<StackFile> {
    const [address, mac] = ["192.168.1.11", "02:00:00:00:00:11"];
    const node: NodeDetails = {
      ...{ name: "cp1", address, configuration, talos: version, kubernetes, internalAddresses: [address] },
      role: "controlplane",
      network: {
        links: [{ id: "eno1", index: 2, kind: "", mtu: 1500, hardwareAddr: mac, permanentAddr: mac }],
        addresses: [{ address: `${address}/24`, linkName: "eno1" }],
        routes: [{ dst: "", gateway: "192.168.1.1", table: "main", outLinkName: "eno1", priority: 1024 }],
        operators: [],
      },
      image: { extensions: [], secureBoot: false, platform: "metal" },
      systemDisk: "/dev/sda",
    };
    const nodes = locateNodes({ nodes: [node], peers: new Map() }, []);
    return describeCluster({ stack: "home", files: { shared, clusters: {} }, id: 7 }, nodes);
  }

  it("give an import the CA", () => {
    for (const member of [etcd, {}])
      assert.deepEqual(parse(secretsBundleOf(newer({}, [member]), "cp1")).certs.etcd, ca);
  });

  it("give the same stack file as the older keys", async () => {
    const file = await imported(newer());
    assert.equal(file.error?.message, undefined);
    assert.match(file.text, /election-timeout/);
    assert.equal(file.text, (await imported(older)).text);
  });

  it("need a release with their Talos", async () => {
    await assert.rejects(imported(newer(), "v1.15.0"), /`talos: v1\.15\.0` and/);
    await assert.rejects(imported(newer(), "v1.16.0"), /`talos: v1\.16\.0`, `allowNewerTalos: true` and/);
  });

  it("come with further default documents, which become patches", () => {
    const added = [
      document("KubePrismConfig", { readinessCheck: true }),
      document("DiskSMARTConfig", { interval: "30m0s" }),
      document("WorkloadResourceConfig", { reserved: { memory: "512MiB" } }),
    ];
    const running = newer({}, [etcd]).replace("kind: KubePrismConfig\n", "$&readinessCheck: true\n");
    const text = [running, ...added.slice(1).map((each) => stringify(each))].join("---\n");
    const patches = differencesOf(writtenDocuments(text), writtenDocuments(older)).map(
      ({ running }) => running as Plain,
    );
    assert.deepEqual(patches, added);
    assert.deepEqual(patchProblems("patches", patches, { talos: "v1.15.0", hasOtherCni: true }), []);
  });

  it("can come with P-384 keys, but not with a post-quantum Talos CA", () => {
    const withAuthority = (crt: string, key: string) =>
      editedConfiguration(newer(), (main) => main.setIn(["machine", "ca"], { crt, key }));
    const { crt, key } = createAuthority("talos", "v1.15.0");
    assert.deepEqual(parse(secretsBundleOf(withAuthority(crt, key), "cp1")).certs.os, { crt, key });
    const { publicKey } = generateKeyPairSync("ml-dsa-65");
    const quantum = extendCertificate(
      { raw: new X509Certificate(atob(crt)).raw, publicKey } as X509Certificate,
      key,
      1,
    );
    assert.throws(() => secretsBundleOf(withAuthority(quantum, key), "cp1"), /post-quantum.*--with-pqc=false/);
  });

  it("stop an import that would change etcd", () => {
    const refused = (text: string, reason: RegExp): void => assert.throws(() => secretsBundleOf(text, "cp1"), reason);
    refused(newer({ acceptedCAs: [atob(ca.crt)] }), /cannot keep EtcdCAConfig\.acceptedCAs;/);
    refused(newer({}, [{ manualLearnerPromotion: true }]), /cannot keep EtcdMemberConfig\.manualLearnerPromotion;/);
    refused(newer({}, []), /has no EtcdMemberConfig/);
  });

  it("become the older keys without a reboot, unless a setting differs", () => {
    assert.equal(rebootsOn("v1.15.0", newer(), older), false);
    assert.equal(rebootsOn("v1.15.0", newer({}, [{ ...etcd, extraArgs: {} }]), older), true);
  });

  it("keep the private key out of previews and redacted text", () => {
    const known = { before: publicRecord(parseDocuments(newer())), after: publicRecord(parseDocuments(older)) };
    for (const text of [changedValues(newer(), older, known).join("\n"), redactor([])(newer())]) {
      assert.match(text, /EtcdCAConfig/);
      for (const key of [ca.key, atob(ca.key).split("\n")[1] ?? ""]) assert.ok(!text.includes(key.slice(0, 60)));
    }
  });

  it("are read as the older keys in patches, from that version on", () => {
    const problems = (patch: Plain, version?: string): string =>
      patchProblems("patches", [patch], version ? { talos: version } : undefined)
        .map(({ path, message, hint }) => `${path}: ${message}; ${hint}`)
        .join();
    const { extraArgs } = etcd;
    const content = document("EtcdMemberConfig", { extraArgs });
    assert.deepEqual(withOlderKeys([{ content }]), [{ content: { cluster: { etcd: { extraArgs } } } }]);
    assert.equal(problems(content, "v1.15.0"), "");
    assert.match(problems(content, "v1.14.1"), /needs Talos 1\.15.*set cluster\.etcd in a patch/);
    assert.match(problems(content), /the Talos provider of Cluster API only reads/);
    assert.match(problems(document("EtcdCAConfig", { issuingCA: { cert: "x" } }), "v1.15.0"), /issuingCA: is a secret/);
    assert.match(problems(document("EtcdMemberConfig", { $patch: "delete" }), "v1.15.0"), /removes cluster\.etcd/);
  });
});
