import assert from "node:assert/strict";
import type { Deployed } from "../../../../../src/model/facts.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import {
  checkJoiningControlPlanes,
  joiningProblems,
  onlyKeptWarnings,
} from "../../../../../src/program/guards/nodes/joining-control-planes.ts";
import { importForeign, sharedWith } from "../../../../support/foreign.ts";
import { toolReplies } from "../../../../support/guards.ts";

describe("a control plane that joins an imported cluster", () => {
  const older = {
    cluster: { network: { cni: { name: "none" } }, proxy: { disabled: true }, coreDNS: { disabled: true } },
  };
  const documents = [
    { apiVersion: "v1alpha1", kind: "KubeFlannelCNIConfig", $patch: "delete" },
    ...["KubeProxyConfig", "KubeCoreDNSConfig"].map((kind) => ({ apiVersion: "v1alpha1", kind, enabled: false })),
  ];

  for (const [talos, patches] of Object.entries({ "v1.13.9": [older], "v1.14.1": documents })) {
    it(`is refused without the settings that are only in \`kept\`, until it has the patch of the hint: ${talos}`, async () => {
      const spec = {
        endpoint: "https://192.168.7.11:6443",
        patches,
        nodes: [{ name: "one", address: "192.168.7.11/24" }],
      };
      const { plan, config, nodes } = await importForeign(spec, sharedWith({ talos }));
      const from = (name: string) => new Map([[name, nodes[0]?.configuration ?? ""]]);
      const kept = { ...config.kept, nodes: { one: { patches } } };
      assert.equal(onlyKeptWarnings(plan({ kept, machine: {} })).length, 3);

      const lacking = plan({ kept: undefined, machine: {} });
      const [problem] = joiningProblems(lacking, from("two"));
      assert.match(
        problem?.message ?? "",
        /^one would join with other settings for the network plugin and kube-proxy and CoreDNS /,
      );
      assert.deepEqual(joiningProblems(lacking, from("one"), "one"), [problem]);
      assert.deepEqual(joiningProblems(lacking, from("one")), []);

      const machine = { controlPlanePatches: [problem?.hint?.match(/\{.*\}/)?.[0]] };
      assert.deepEqual(joiningProblems(plan({ kept: undefined, machine }), from("two")), []);
      assert.deepEqual(onlyKeptWarnings(plan({ kept, machine })), []);
    });
  }

  describe("with other settings than the running one", () => {
    const replies = toolReplies();

    it("is allowed before the bootstrap, with Orrery's Cilium, and with allowNetworkPluginChange", async () => {
      const spec = {
        endpoint: "https://192.168.7.11:6443",
        patches: [older],
        nodes: [{ name: "one", address: "192.168.7.11/24" }],
      };
      const { plan, nodes } = await importForeign(spec, sharedWith({ talos: "v1.13.9" }));
      replies.set(/get machineconfig/, { spec: nodes[0]?.configuration });
      const lacking = plan({ kept: undefined, machine: {} });
      const deployed: Deployed = {
        nodes: new Map([["two", { role: "controlplane", address: "192.168.7.12" }]]),
        clusterNames: ["old"],
        resources: StoredResources.none,
        hasSecrets: true,
        isBootstrapped: true,
        talosconfig: () => "talosconfig",
      };
      const verdict = async (changed: Partial<typeof lacking.config>, state = deployed) =>
        (await checkJoiningControlPlanes("old", { ...lacking, config: { ...lacking.config, ...changed } }, state))[0]
          ?.kind ?? "allowed";
      assert.equal(await verdict({}), "refusal");
      assert.equal(await verdict({}, { ...deployed, isBootstrapped: undefined }), "allowed");
      assert.equal(await verdict({ provided: [] }), "allowed");
      assert.equal(await verdict({ allowNetworkPluginChange: true }), "allowed");
    });
  });
});
