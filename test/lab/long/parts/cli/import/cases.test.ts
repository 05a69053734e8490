import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { firstChanges } from "../../../../../../src/features/import/cli/first-changes.ts";
import { documentsOf, mainDocumentOf } from "../../../../../../src/talos/config/configuration-diff.ts";
import { listAt, settingAt } from "../../../../../../src/talos/config/patches/stack-patches.ts";
import { importForeign, type Open, sharedWith } from "../../../../../support/foreign.ts";

const specOf = (name: string): Open =>
  parse(readFileSync(join(import.meta.dirname, "cases", `${name}.yaml`), "utf8"), { merge: true });

/** Imports a case, of which the first `up` may only correct the name of the installer. */
async function imported(name: string, shared = sharedWith()) {
  const result = await importForeign(specOf(name), shared);
  assert.equal(result.error?.message, undefined);
  assert.deepEqual(
    result.changes.filter((text) => !/changes machine\.install\.image from \S+ to \S+$/.test(text)),
    [],
  );
  return result;
}

const withoutKept = { kept: undefined };
const at = (configuration: string, path: string) => settingAt(mainDocumentOf(configuration), path);

describe("the import of clusters from public repositories", () => {
  it("keeps a plain cluster as it is, in both forms of Talos, until `kept` is removed", async () => {
    for (const talos of ["v1.13.9", "v1.14.1"]) {
      const { changes, config, planned, plan, nodes } = await imported("talos-1-14", sharedWith({ talos }));
      assert.deepEqual(changes, []);
      assert.deepEqual([config.machine, config.kept.nodes.one.patches], [{ etcdMetrics: false }, undefined]);
      assert.equal(at(planned("one"), "machine.files"), undefined);
      assert.match(
        firstChanges(plan(withoutKept), nodes).join("\n"),
        /changes machine\.files from nothing to .*, with a reboot/,
      );
    }
  });

  it("checks the file once it has the document of an extension and its kernel module", async () => {
    const { config, secrets, text } = await imported("tailscale");
    assert.equal(config.machine.patches.at(-1).name, "tailscale");
    assert.deepEqual([[...secrets.values()], text.includes("made-up")], [["TS_AUTHKEY=made-up"], false]);
    const { plan } = await imported("nvidia", sharedWith({ image: { source: "factory", secureBoot: true } }));
    assert.equal(plan().facts.nodes[0]?.image?.extensions.length, 2);
  });

  it("prints all patches of an invalid file, and lists what an existing file lacks", async () => {
    const spec = specOf("dry-run-without-patches");
    const invalid = await importForeign({ ...spec, defaults: { mac: "none" } });
    assert.match(invalid.error?.message ?? "", /metal\[0\]\.macAddress/);
    assert.match(invalid.text, /\/var\/lib\/longhorn.*vm\.nr_hugepages.*proxy/s);
    const { config, plan, nodes } = await imported("dry-run-without-patches");
    const changes = firstChanges(plan({ machine: { ...config.machine, patches: [], controlPlanePatches: [] } }), nodes);
    assert.deepEqual(
      changes.map((text) => text.replace("on one, the first `up` changes ", "")),
      [
        'machine.kubelet.extraMounts from [{"destination":"/var/lib/longhorn","type":"bind","source":"/var/lib/longhorn","options":["bind","rshared","rw"]}] to nothing',
        'machine.sysctls["vm.nr_hugepages"] from "1024" to nothing, with a reboot',
        "cluster.proxy.disabled from true to nothing",
      ],
    );
  });

  it("refuses images that Orrery cannot build, and prints a file with which the user can keep them", async () => {
    const { error, planned } = await importForeign(specOf("own-installer"));
    assert.match(error?.message ?? "", /installer: is neither Talos' own installer nor that of an Image Factory/);
    assert.equal(at(planned("board"), "machine.install.image"), "registry.example.net/board-kernel/installer:v1.13.9");
    const custom = await importForeign(specOf("custom-extension"));
    assert.match(custom.error?.message ?? "", /r8127-driver.*customExtensions/);
    assert.doesNotMatch(custom.text, /siderolabs\/r8127/);
  });

  it("gives each node its own kernel arguments, without the platform", async () => {
    for (const [name, kernelArguments] of [
      ["kernel-arguments-per-node", ["pcie_aspm=off"]],
      ["platform-argument", []],
    ] as const) {
      const { facts } = (await imported(name, sharedWith({ kernelArguments }))).plan();
      assert.deepEqual(
        facts.nodes.map(({ image }) => image?.kernelArguments ?? kernelArguments),
        [["pcie_aspm=off"], []],
      );
    }
  });

  it("keeps side VLANs, spare ports and private links, even without `kept`", async () => {
    const linksOf = (text: string) => [
      listAt(mainDocumentOf(text), "machine.network.interfaces"),
      documentsOf(text).filter(({ kind }) => /^(Link|Bond|Layer2)/.test(String(kind))),
    ];
    for (const name of ["side-vlan", "link-documents-spare-port", "private-second-link"]) {
      const { planned, nodes } = await imported(name, sharedWith({}, name === "private-second-link"));
      assert.deepEqual(linksOf(planned("one", withoutKept)), linksOf(nodes[0]?.configuration ?? ""), name);
    }
  });

  it("only sets the cluster's own flag for the size of pod ranges", async () => {
    const { planned } = await imported("node-mask-ipv4");
    for (const edits of [{}, withoutKept]) {
      const flags = at(planned("one", edits), "cluster.controllerManager.extraArgs");
      assert.deepEqual(flags, { "node-cidr-mask-size-ipv4": "23" });
    }
  });

  it("keeps names with a domain or a leading digit", async () => {
    for (const [name, node] of Object.entries({
      "fqdn-host-name": "m0.k8s.example.net",
      "name-with-digit": "01-node",
    })) {
      assert.equal((await imported(name)).plan().facts.nodes[0]?.name, node);
    }
  });

  it("moves a large manifest to a patch file, and only its Secrets to secret keys", async () => {
    const object = (kind: string, name: string, note: string) =>
      `apiVersion: v1\nkind: ${kind}\nmetadata: { name: ${name}, namespace: default }\ndata: { note: '${note}' }`;
    const note = `the service account token is mounted below /var/run; ${"x".repeat(300)}`;
    const parts = Array.from({ length: 700 }, (_, index) => object("ConfigMap", `part-${index}`, note));
    const secret = object("Secret", "git", "aGlkZGVu");
    const contents = `---\n${parts.toSpliced(3, 0, secret).join("\n---\n")}\n`;
    const controlplanePatches = [{ cluster: { inlineManifests: [{ name: "charts", contents }] } }];
    const spec = { ...specOf("talos-1-14"), format: "v1.9", controlplanePatches };
    const { config, text, files, secrets, error, changes } = await importForeign(spec, sharedWith(), {
      patchFolder: "patches/x",
    });
    assert.deepEqual([error?.message, changes, [...secrets.values()]], [undefined, [], [secret]]);
    assert.equal(config.machine.controlPlanePatches.at(-1), "@patches/x/charts.yaml");
    assert.ok(text.length < 4096);
    assert.doesNotMatch(files.get("patches/x/charts.yaml") ?? "aGlkZGVu", /aGlkZGVu/);
    assert.match((await importForeign(spec)).warnings.join("\n"), /only `orrery` can deploy the stack/);
  });

  it("keeps no unsigned installer for a node with Secure Boot, and asks for one with the user's own keys", async () => {
    const { planned } = await imported("nvidia");
    assert.match(String(at(planned("one"), "machine.install.image")), /installer-secureboot/);
    const { error } = await importForeign({ ...specOf("talos-1-14"), defaults: { secureBoot: true } });
    assert.match(
      error?.message ?? "",
      /installer: is missing: one uses Secure Boot with a system that no Image Factory/,
    );
  });
});
