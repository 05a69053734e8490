import assert from "node:assert/strict";
import { resourcesOf, storedIn, withResources } from "../../../src/cli/state/format.ts";
import { authorityIn, withClient } from "../../../src/cli/state/key-edits.ts";
import { withValidProviders } from "../../../src/cli/state-repair/expired-providers.ts";
import { writeNotes } from "../../../src/cli/state-repair/pending-creations.ts";
import { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { World } from "../../../src/lab/world/world.ts";
import { types } from "../../../src/model/resource-types.ts";
import { issueCertificate } from "../../../src/operations/certificates/client-certificate.ts";
import { withPulumi } from "../support/automation.ts";
import { ageCertificates, runCommand } from "../support/certificates.ts";
import { hooksEnded, keepCheckpoints } from "../support/kill-engine.ts";
import { type credentialsOf, errorsOf, rotateLuna } from "../support/rotation.ts";
import { TestSite } from "../support/site.ts";

describe("a cluster that was left alone for 13 months", () => {
  const site = new TestSite();
  const addresses = ["fd00:102::11", "fd00:102::21"];
  const expired = /the kubeconfig and the talosconfig in the state have expired; to renew them, run .* up luna/;
  let old: ReturnType<typeof credentialsOf>;

  before(async () => {
    const addons = { cilium: true, coredns: true };
    const settings = { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons };
    site.edit("luna", (config) => Object.assign(config, settings));
    await site.deploy("luna");
  });
  beforeEach(() =>
    site.withEngine("luna", async (stack) => {
      await ageCertificates("luna", process.cwd());
      old = (await stack.outputs()) as typeof old;
    }),
  );
  after(() => site.remove());

  async function assertRenewed() {
    assert.deepEqual(await errorsOf(site, addresses), ["", "", ""]);
    const { luna } = await site.succeed("status luna");
    assert.deepEqual(luna?.warnings, []);
    assert.equal((await site.succeed("preview luna --only --refresh")).luna?.result, "unchanged");
  }

  it("refuses the old credentials, and commands that change no state work", async () => {
    const refused = ["tls: expired certificate", "tls: expired certificate", "Unauthorized"];
    assert.deepEqual(await errorsOf(site, addresses, old), refused);
    const { luna } = await site.succeed("status luna");
    assert.match(luna?.warnings.join() ?? "", expired);
    assert.deepEqual(luna?.summary?.kind === "cluster" && luna.summary.nodes.map(({ state }) => state), [
      "ready",
      "ready",
    ]);
    for (const line of ["backup luna", "kubeconfig luna"]) {
      const { code, text } = await runCommand(site, line);
      assert.equal(code, 0, text);
    }
    const merged = {
      talosconfig: site.read(".orrery/lab/talosconfig"),
      kubeconfig: site.read(".orrery/lab/kubeconfig"),
    };
    assert.deepEqual(await errorsOf(site, addresses, merged), ["", "", ""]);

    assert.equal((await site.succeed("preview luna --only")).luna?.result, "planned");
  });

  it("gets new ones from `up`, which also deploys changes to nodes and add-ons", async () => {
    site.edit("luna", (config) => {
      const addons = { cilium: { values: { debug: { enabled: true } } }, reloader: true, coredns: true };
      Object.assign(config, { addons, machine: { patches: [{ machine: { sysctls: { "vm.swappiness": "1" } } }] } });
    });
    const { code, text } = await runCommand(site, "preview luna --only");
    assert.equal(code, 0, text);
    assert.match(text, /machine\.sysctls/);
    assert.doesNotMatch(text, /expired certificate|Unauthorized|may reboot/);
    const mark = site.mark();
    const { luna } = await site.succeed("up luna --only", undefined, true);
    assert.deepEqual(
      luna?.changes.filter(({ operation }) => operation === "replace" || operation === "delete"),
      [],
    );
    assert.equal(site.recordsSince(mark, "node.configure").length, 2);
    await assertRenewed();
  });

  it("shows its drift, and gets new ones from `up --refresh`, without a change to a node", async () => {
    site.changeWorld((state) => {
      const [cluster = assert.fail()] = Object.values(state.parts.kubernetes?.clusters ?? {});
      const api = new ClusterApi(new World(state, () => undefined), cluster);
      api.delete("v1", "Secret", "sh.helm.release.v1.coredns.v1", "kube-system");
    });
    const { code, text } = await runCommand(site, "drift luna");
    assert.equal(code, 3, text);
    assert.match(text, expired);
    assert.match(text, /Release luna-coredns/);
    assert.doesNotMatch(text, /expired certificate|Unauthorized|unreachable|luna-cilium/);

    const mark = site.mark();
    const { luna } = await site.succeed("up luna --only --refresh", undefined, true);
    assert.deepEqual(luna?.warnings, []);
    assert.deepEqual(site.recordsSince(mark, "node.configure"), []);
    await assertRenewed();
  });

  it("gets new ones from a rotation", async () => {
    const mark = site.mark();
    await rotateLuna(site, { apis: ["talos", "kubernetes"], reboot: false });
    assert.deepEqual(site.recordsSince(mark, "node.reboot"), []);
    await assertRenewed();
  });

  it("can be read by `pulumi refresh --run-program`", async () => {
    const errors = await withPulumi(site, "luna", (stack, options) => stack.refresh({ ...options, runProgram: true }));
    assert.deepEqual(errors, []);
  });

  describe("after an `up` that was killed while Helm installed an add-on", () => {
    keepCheckpoints();

    it("keeps the certificate of a user's own provider", () =>
      site.withEngine("luna", async (stack) => {
        const stored = await stack.state.read({ showSecrets: true });
        const all = resourcesOf(stored);
        const provider = all.find(({ type }) => type === types.kubernetesProvider);
        const authority = authorityIn(storedIn(stored), "kubernetes");
        const reader = issueCertificate(authority, { user: "kim", group: "readers", fromMs: 0, untilMs: 1000 });
        const own = withClient({ ...provider, id: "own" }, authority.crt, { ca: authority.crt, ...reader });
        const state = withResources(stored, [...all, own]);
        const urns = all.map(({ urn }) => urn);
        const result = resourcesOf(await withValidProviders(state, urns, { read: async () => state }));
        assert.notDeepEqual(result[all.indexOf(provider)], provider);
        assert.deepEqual(result.at(-1), own);
      }));

    it("finds that add-on, and gets new credentials", async () => {
      site.edit("luna", ({ addons }) => Object.assign(addons as object, { "kubelet-csr-approver": true }));
      const faults = [{ provider: "helm", operation: "pending-install", kind: "kill" as const }];
      assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
      await hooksEnded();
      await site.withEngine("luna", async (stack) => {
        // The import of the old certificates discards pending operations.
        const pending = stack.opened.deployment?.pending_operations ?? [];
        assert.match(String(pending.map(({ resource }) => resource.urn)), /Release::luna-kubelet-csr-approver/);
        writeNotes(stack.notesFile, pending);
        await stack.cancel();
        await ageCertificates("luna", process.cwd());
      });

      const { luna } = await site.succeed("up luna --only");
      assert.deepEqual(
        luna?.changes.filter(({ operation }) => operation === "replace" || operation === "delete"),
        [],
      );
      assert.doesNotMatch(site.read(".orrery/lab/state/.pulumi/stacks/orrery/luna.json"), /client-key-data/);
      await assertRenewed();
    });
  });
});
