import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, parseAllDocuments } from "yaml";
import { withoutNotes } from "../../../src/lab/protocol/properties.ts";
import { driftOf } from "../days/conditions.ts";
import { foreign, startForeignCluster } from "../support/foreign-cluster.ts";
import { changesOf, events, importOf } from "../support/import.ts";
import { secretsOf } from "../support/secrets.ts";
import { TestSite } from "../support/site.ts";

describe("import of a cluster from plain talosctl", () => {
  const site = new TestSite(["shared"]);
  after(() => site.remove());

  it("writes a stack file and a state, and the first up keeps the cluster and its VM", async () => {
    await site.deploy("shared");
    const talosconfig = await startForeignCluster(site);
    const hardware = () => withoutNotes(site.world().parts.proxmox?.vms[foreign.vmId]?.config ?? {});
    const [mark, before] = [site.mark(), hardware()];
    await assert.rejects(importOf(site, "home", { talosconfig }), /name a control plane with --node/);
    await assert.rejects(
      importOf(site, "home", { talosconfig, nodes: ["192.168.1.60"] }),
      /nuc \(192.168.1.60\) is a worker/,
    );
    const request = { talosconfig, nodes: ["192.168.1.50"] };
    const { text, warnings } = await importOf(site, "home", { ...request, dryRun: true });
    assert.deepEqual(warnings, ["the first `up` renames VM 800 from talos-1 to ctrl-00, the name of its node"]);
    assert.ok(!existsSync(join(site.folder, "Pulumi.home.yaml")));

    const kill = { kind: "kill", operation: "read", token: "Secrets" } as const;
    await assert.rejects(importOf(site, "home", request, [kill]), /failed while storing the secrets/);
    const continued = await importOf(site, "home", request);
    assert.match(site.read("Pulumi.home.yaml"), /\$\{secret:/);
    assert.doesNotMatch(continued.warnings.join("\n"), /the secret /, "the stored secrets are those of the nodes");
    assert.equal(site.read("Pulumi.home.yaml"), text);
    assert.deepEqual(events(site, mark), []);
    const { network, overrides, metal } = parse(site.read("Pulumi.home.yaml")).config["orrery:cluster"];
    assert.deepEqual(
      [network.vip, overrides.homecp01.vmId, metal[0].macAddress],
      ["192.168.1.49", 800, "1c:69:7a:00:00:01"],
    );
    const secrets = [...secretsOf(site.read("talos/controlplane.yaml")), "aGlkZGVuLXZhbHVl"];
    // The lab's nodes store their configurations.
    for (const path of site.files().filter((each) => !/\/talos\/|\/lab\/(contents|world)/.test(each))) {
      const text = readFileSync(path, "utf8");
      assert.ok(!secrets.some((secret) => text.includes(secret)), `${path} contains a secret`);
    }

    const { home } = await site.succeed("preview home --only");
    assert.deepEqual(changesOf(home), [
      "update ConfigurationApply ctrl-00",
      "update ConfigurationApply nuc",
      "update VmLegacy ctrl-00",
    ]);
    assert.doesNotMatch(home?.upgrade ?? "", /reboot/);
    const { drift, undeployed, failures } = await driftOf(site, "home");
    assert.deepEqual([drift, failures], [undeployed, []]);
    const { home: deployed } = await site.succeed("up home --only");
    assert.ok(deployed?.summary?.kind === "cluster");
    assert.deepEqual(
      deployed.summary.nodes.map(({ name, state }) => `${name} ${state}`),
      ["ctrl-00 ready", "nuc ready"],
    );
    assert.doesNotMatch(
      events(site, mark).join("\n"),
      /etcd\.bootstrap|node\.(install|reset|reboot|upgrade)|vm\.(create|delete|stop|shutdown)/,
    );
    assert.deepEqual(hardware(), { ...before, name: "ctrl-00" });
    const { hash = "" } = site.world().parts.talos?.machines[`vm/${foreign.vmId}`]?.active ?? {};
    const { cluster } =
      parseAllDocuments(readFileSync(site.files().find((path) => path.includes(hash)) ?? "", "utf8"))[0]?.toJS() ?? {};
    assert.deepEqual(
      [cluster.inlineManifests[0].contents, cluster.apiServer.admissionControl],
      [foreign.manifest, undefined],
    );
    assert.deepEqual(changesOf((await site.succeed("preview home --only --refresh")).home), []);
  });
});
