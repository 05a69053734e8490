import assert from "node:assert/strict";
import { readPatchFiles } from "../../../../fleet/import/new-stack.ts";
import { projectFolder } from "../../../../tools/setup/places.js";
import { importForeign, sharedWith } from "../../../support/foreign.ts";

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
      [
        "@all.yaml",
        undefined,
        ["@etcd.yaml"],
        ["@subnet.yaml"],
        ["@rack.yaml", { machine: { certSANs: ["b.example.net"] } }],
      ],
    );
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
});
