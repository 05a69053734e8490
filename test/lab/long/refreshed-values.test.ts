/** A refresh does not change what Orrery knows to have deployed. */
import assert from "node:assert/strict";
import type { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { newestRevision } from "../../../src/lab/kubernetes/helm.ts";
import { recordOf, recordType } from "../../../src/lab/kubernetes/helm-record.ts";
import { types } from "../../../src/model/resource-types.ts";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/certificates.ts";
import { oneNodeSite } from "../support/common-sites.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { silent, type TestSite } from "../support/site.ts";
import { storedSite } from "../support/stored-site.ts";
import { unreviewed } from "../support/stored-suites/unchanged.ts";

const unsealSecret = (api: ClusterApi) => api.get("v1", "Secret", "openbao-unseal", "openbao") ?? assert.fail();
const otherKey = "f".repeat(64);

function recordsOf(site: TestSite, stack: string) {
  const { resources } = JSON.parse(site.read(`.orrery/lab/state/.pulumi/stacks/orrery/${stack}.json`)).checkpoint
    .latest;
  return resources.find(({ type }: { type: string }) => type === types.platformAddons).outputs;
}

describe("fixed settings and keys after a refresh", () => {
  const site = oneNodeSite();
  const setPath = (path?: string) =>
    site.edit("luna", ({ addons }) => Object.assign(addons.openebs.settings, { path }));
  const hands = (work: (api: ClusterApi) => unknown) => byHand(site, "luna", ({ api }) => work(api));
  const overwriteKey = () => hands((api) => api.apply({ ...unsealSecret(api), data: { key: btoa(otherKey) } }));
  const release = { name: "openebs", namespace: "openebs" };

  async function refusalOf(line: string): Promise<string> {
    const { ok, stacks } = await site.run(line);
    assert.ok(!ok, `${line} has passed`);
    return JSON.stringify(stacks.map(({ failure }) => failure));
  }

  before(async () => {
    await site.deploy("shared");
    const openbao = { settings: { replicas: 1, injector: false, selfSetUp: {} } };
    const addons = {
      "cert-manager": true,
      "metrics-server": true,
      "kubelet-csr-approver": true,
      openebs: { settings: { defaultClass: true } },
      openbao,
    };
    site.edit("luna", (config) => Object.assign(config, { addons, machine: { scheduleOnControlPlanes: true } }));
    const faults = [{ provider: "kubernetes", operation: "create", subject: "luna-openbao", kind: "error" } as const];
    assert.ok(!(await site.run("up luna --only", silent, { faults })).ok);
  });
  after(() => site.remove());

  it("has the records after a first `up` that has failed", () => {
    const { addonRecords, keyRecords } = recordsOf(site, "luna");
    assert.ok(addonRecords.openebs.fixed["localpv.basePath"] && keyRecords.ciphertext);
  });

  it("refuses the folder that `helm upgrade` has set, and reverts it", async () => {
    await hands((api) => {
      const last = newestRevision(api, release) ?? assert.fail();
      const values = { ...last.values, localpv: { basePath: "/var/mnt/other" } };
      api.apply(recordOf({ ...last, ...release, values }, last.chart, last.revision + 1, "deployed", "helm"));
    });
    setPath("/var/mnt/other");
    assert.match(await refusalOf("up luna --only --refresh"), /openebs\.settings\.path.*cannot change/);
    setPath();
    await site.succeed("up luna --only --refresh");
    await hands((api) => assert.doesNotMatch(JSON.stringify(newestRevision(api, release)?.values), /mnt\/other/));
  });

  it("refuses another folder with plain Pulumi after the Helm records were deleted, and installs the release again", async () => {
    await hands((api) => {
      for (const each of api.all("secrets"))
        if (each.type === recordType && each.metadata.namespace === "openebs") api.deleteObject(each);
    });
    setPath("/var/mnt/other");
    const { code, output } = await pulumiCli(site, ["up", "--stack", "luna", "--yes", "--skip-preview"], {
      prepare: [["refresh", "--stack", "luna", "--yes", "--skip-preview"]],
    });
    assert.notEqual(code, 0);
    assert.match(output, /openebs\.settings\.path.*cannot change/);
    setPath();
    await site.succeed("up luna --only");
    await hands((api) => assert.equal(newestRevision(api, release)?.status, "deployed"));
  });

  it("reports an overwritten key, keeps it, and restores the deployed one with the steps of the hint", async () => {
    let deployed: unknown;
    await hands((api) => (deployed = unsealSecret(api).data));
    await overwriteKey();
    const refusal = await refusalOf("up luna --only --refresh");
    assert.match(refusal, /openbao-unseal was changed outside of Orrery, and orrery:openbaoUnsealKey still has/);
    assert.doesNotMatch(refusal, /config set/);
    await hands((api) => assert.notDeepEqual(unsealSecret(api).data, deployed));

    await byHand(site, "luna", ({ shell }) => shell("kubectl delete secret openbao-unseal --namespace openbao"));
    await site.succeed("up luna --only --refresh");
    await hands((api) => assert.deepEqual(unsealSecret(api).data, deployed));
  });

  it("only accepts another key in both the Secret and the stack file with the user's consent", async () => {
    await runCommand(site, `exec --stack luna pulumi config set --secret orrery:openbaoUnsealKey ${otherKey}`);
    assert.match(await refusalOf("up luna --only"), /to restore the old value, run .*get secret openbao-unseal/);
    await overwriteKey();
    const entry = "openbao/secret/openbao-unseal";
    assert.ok((await refusalOf("up luna --only --refresh")).includes(`allowDataLoss: [${entry}]`));
    site.edit("luna", (config) => Object.assign(config, { allowDataLoss: [entry] }));
    await site.succeed("up luna --only --refresh", silent, true);
    site.edit("luna", (config) => delete config.allowDataLoss);
    const { luna } = await site.succeed("preview luna --only");
    assert.deepEqual([...luna.changes, ...(luna.verdicts ?? [])], []);
  });

  it("does not uninstall a release that another user has installed under the name of an add-on", async () => {
    const place = { name: "metrics-server", namespace: "kube-system" };
    await hands((api) => {
      const last = newestRevision(api, place) ?? assert.fail();
      api.apply(recordOf({ ...last, ...place }, last.chart, 1, "deployed", "helm"));
    });
    site.edit("luna", ({ addons }) => delete addons["metrics-server"]);
    const [, urn = assert.fail()] =
      /all its revisions are from helm.*? state delete '([^']+)'/.exec(await refusalOf("up luna --only --refresh")) ??
      [];
    await runCommand(site, `exec --stack luna pulumi state delete ${urn} --target-dependents --yes`);
    await site.succeed("up luna --only");
    await hands((api) => assert.equal(newestRevision(api, place)?.status, "deployed"));
  });
});

describe("the records of a site of version 1.7", () => {
  const { site } = storedSite("69989fd8");

  it("are written by an `up` that only brings fixes, with nothing secret in plain text", async () => {
    const { sol } = await site.succeed("up sol --only", silent, true);
    assert.deepEqual(unreviewed(sol), []);
    const outputs = recordsOf(site, "sol");
    assert.deepEqual(Object.keys(outputs.addonRecords.openebs.fixed), ["localpv.basePath"]);
    assert.deepEqual(Object.keys(outputs.downstreamRecords).sort(), ["dev", "media"]);
    assert.ok(outputs.downstreamRecords.media.pods && outputs.keyRecords.ciphertext && outputs.addonValues.ciphertext);
  });
});
