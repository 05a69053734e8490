import assert from "node:assert/strict";
import { referenceTo } from "../../../../../src/config/secret-text.ts";
import { firstChanges } from "../../../../../src/features/import/cli/first-changes.ts";
import { plannedConfiguration } from "../../../../../src/features/import/cli/planned-configuration.ts";
import { secretChanges } from "../../../../../src/features/import/operations/listed-changes.ts";
import { emptySchematic, versionsIn } from "../../../../../src/operations/observed/configured-versions.ts";
import { mainDocumentOf } from "../../../../../src/talos/config/configuration-diff.ts";
import { settingAt } from "../../../../../src/talos/config/patches/stack-patches.ts";
import { importForeign, sharedWith } from "../../../../support/foreign.ts";

const at = (configuration: string, path: string) => settingAt(mainDocumentOf(configuration), path);
const endpoint = "https://192.168.7.11:6443";
const one = { name: "one", address: "192.168.7.11/24", dhcp: true };

describe("a node in `kept`", () => {
  const files = [{ path: "/var/etc/a.conf", op: "create", content: "license abc-1" }];
  const machine = {
    files,
    env: { https_proxy: "http://me:abc-2@proxy:3128" },
    registries: { config: { "r.net": { auth: { password: "abc-3" } } } },
  };
  let cluster: Awaited<ReturnType<typeof importForeign>>;
  before(async () => {
    cluster = await importForeign({ endpoint, nodes: [{ ...one, patches: [{ machine }] }] });
  });

  it("keeps its installer until the version or an extension changes", () => {
    const { config, plan, planned } = cluster;
    const installerIn = (text: string) => versionsIn(text).installer;
    assert.equal(installerIn(planned("one")), "ghcr.io/siderolabs/installer:v1.13.9");
    const upgraded = plannedConfiguration(plan({}, sharedWith({ talos: "v1.14.1" })), "one");
    assert.equal(installerIn(upgraded), `factory.talos.dev/metal-installer/${emptySchematic}:v1.14.1`);
    const metal = [{ ...config.metal[0], extensions: ["siderolabs/iscsi-tools"] }];
    assert.match(
      firstChanges(plan({ metal }), cluster.nodes)[0] ?? "",
      /replaces Talos v1.13.9 without a schematic by factory.*, with a reboot$/,
    );
  });

  it("gets a warning for each mistyped secret, without its value", () => {
    const { plan, nodes, secrets } = cluster;
    const values = Object.fromEntries(secrets);
    assert.ok(secrets.size >= 2);
    assert.deepEqual(firstChanges(plan(), nodes, values), []);
    for (const [key, value] of secrets) {
      const [warning, ...others] = firstChanges(plan(), nodes, { ...values, [key]: `${value}x` });
      assert.match(
        warning,
        new RegExp(`^on one, .* changes machine\\.\\S+, which lacks the value of the secret ${key}\\b`),
      );
      assert.deepEqual([others, /abc-\d/.test(warning)], [[], false]);
    }
    assert.match(
      firstChanges(plan(), nodes, {})[0],
      /can change the settings with the secret \S+, whose value is unknown/,
    );
  });

  it("gets that warning next to another change of the same list", () => {
    const documents = (content: string, ...more: object[]) => [{ machine: { files: [{ content }, ...more] } }];
    const changes = (license: string) =>
      secretChanges(documents('a "1"'), documents(`a ${referenceTo("license")}`, {}), { license }, "v1.13.9");
    assert.deepEqual(changes('"1"'), []);
    assert.deepEqual(changes('"2"'), [
      "changes machine.files, which lacks the value of the secret license, with a reboot",
    ]);
  });

  it("gets the keys of the stack file and what add-ons need, and a new node gets Orrery's settings", () => {
    const { config, planned } = cluster;
    const edits = {
      machine: {
        dnsServers: ["9.9.9.9"],
        scheduleOnControlPlanes: true,
        patches: [{ machine: { kubelet: { nodeIP: { validSubnets: ["192.168.7.0/24"] } } } }],
      },
      metal: [...config.metal, { role: "worker", suffix: 21, name: "new", installDisk: "/dev/sda" }],
      nodes: { labels: { rack: "r1" } },
      addons: { ...config.addons, spegel: true },
    };
    const [kept, added] = [planned("one", edits), planned("new", edits)];
    assert.deepEqual(
      ["network", "nodeLabels.rack", "nodeLabels.orrery/pool", "kubelet.nodeIP"].map((key) =>
        at(kept, `machine.${key}`),
      ),
      [{ nameservers: ["9.9.9.9"] }, "r1", undefined, { validSubnets: ["192.168.7.0/24"] }],
    );
    assert.match(kept, /discard_unpacked_layers = false/);
    assert.match(added, /192\.168\.7\.21\/24.*orrery\/pool/s);
  });

  it("is refused with an unknown name, with Orrery's Cilium, and with a patch for a key or a version", () => {
    const { config, plan } = cluster;
    const withNodes = (nodes: object) => () => plan({ kept: { ...config.kept, nodes } });
    assert.throws(withNodes({ two: {} }), /kept\.nodes\.two: there is no node called "two"/);
    assert.throws(() => plan({ provided: [], addons: {} }), /kept: leaves out settings that Orrery's Cilium/);
    const patches = [{ cluster: { ca: { $patch: "delete" } } }, { machine: { kubelet: { $patch: "delete" } } }];
    assert.throws(
      withNodes({ one: { patches } }),
      /cluster\.ca: is a secret.*kubelet\.image: is the Kubernetes version/s,
    );
  });

  it("has no secret and no free text in the list of its changes", () => {
    const changes = firstChanges(cluster.plan({ machine: { etcdMetrics: false } }), cluster.nodes).join("\n");
    assert.match(
      changes,
      /machine\.files from .*\[13 bytes\].*https_proxy from "\[secret\]" to nothing, with a reboot.*password/s,
    );
    assert.doesNotMatch(changes, /abc-\d/);
  });

  it("can be a VM with a GPU and a TPM, which the stack file does not describe", async () => {
    const encryption = { state: { provider: "luks2", keys: [{ slot: 0, tpm: {} }] } };
    const node = {
      ...{
        ...one,
        platform: "nocloud",
        secureBoot: true,
        vm: { cores: 2, memory: 4096, scsi0: "local-zfs:a,size=32G" },
      },
      schematic: {
        customization: { systemExtensions: { officialExtensions: ["siderolabs/nvidia-container-toolkit-lts"] } },
      },
      patches: [{ machine: { kernel: { modules: [{ name: "nvidia" }] }, systemDiskEncryption: encryption } }],
    };
    const shared = sharedWith({ image: { source: "factory", secureBoot: true } }, true);
    assert.equal((await importForeign({ endpoint, nodes: [node] }, shared)).error?.message, undefined);
  });
});
