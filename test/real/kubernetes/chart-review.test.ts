/** The review of a chart in a preview, from the API server's dry runs. Each test continues with the previous one's cluster. */
import assert from "node:assert/strict";
import { chmodSync } from "node:fs";
import { RealApiSite, useSite } from "./support/real-api-site.ts";
import { revisions } from "./support/releases.ts";
import { setShop } from "./support/shop.ts";
import { setDisks, setWiki } from "./support/wiki.ts";

describe("the review of charts with a real Kubernetes API", function () {
  const site = new RealApiSite();
  useSite(this, site);

  const said = async (line: string, code = 0): Promise<string> =>
    (await site.orrery(line, code)).text.replace(/\s+/g, " ");
  const forbidden = /Deployment wiki\/web will get no new pods.{0,40}"baseline:latest": host namespaces/;
  const files = "/api/v1/namespaces/wiki/persistentvolumeclaims/files";
  const grown = { size: "5Gi", replication: true };

  it("names forbidden pods before their namespace exists, and no others", async () => {
    setShop(site);
    await site.orrery("up luna");
    await site.orrery(`exec --stack luna pulumi config set --secret wikiPhrase first-Zq81xw`);
    setDisks(site, false);
    setWiki(site, 1, { hostNetwork: true });
    assert.match(await said("preview luna"), forbidden);
    setWiki(site, 1);
    assert.doesNotMatch(await said("up luna"), /PodSecurity|Kubernetes warns|could not be checked/);
  });

  it("shows the server's warnings, and a claim that is left behind", async () => {
    setWiki(site, 1, { hostNetwork: true, resources: { limit: { cpu: 1 } }, database: "primary" });
    const text = (await site.pulumi("preview --stack luna", 1)).text.replace(/\s+/g, " ");
    assert.match(text, forbidden);
    assert.match(text, /about Deployment wiki\/web: unknown field "\S+resources.limit"/);
    assert.match(text, /no pod uses the PVC wiki\/data-db-0, .{0,60}keep the earlier names/);
    assert.doesNotMatch(text, /restricted|could not be checked/);
  });

  it("uses the level of Pod Security that the same run sets", async () => {
    setWiki(site, 1, { hostNetwork: true }, { podSecurity: "privileged" });
    assert.doesNotMatch(await said("preview luna"), /no new pods/);
    setWiki(site, 1, { setup: false }, { podSecurity: "restricted" });
    assert.match(await said("preview luna"), /StatefulSet wiki\/db will get no new pods.{0,40}"restricted:latest"/);
  });

  it("names new keys, shows blocks once, and checks the chart once", async () => {
    const key = async (): Promise<string> =>
      (await site.api.get("/api/v1/namespaces/wiki/secrets/keys")).data["ca.key"];
    const before = await key();
    setWiki(site, 2);
    const { text } = await site.orrery("preview luna --verbose");
    assert.match(text, /Secret keys: ca.key gets a new value/);
    assert.match(text, /update +Deployment web\n.*initContainers:\n.*- env:\n.*name: A\n.*value: "\[secret\]"\n/);
    assert.match(text, /update +Deployment web.*ConfigMap dashboard.*\.\.\.[a ]{1,80}2\.0\.0[ b]{1,160}\.\.\./s);
    assert.match(text, /title.type: \(none\) -> string/);
    assert.doesNotMatch(text, /only version labels/);
    site.write("helm.sh", `#!/bin/sh\necho "$1" >> "$0.log"\nexec "${process.env.ORRERY_HELM}" "$@"\n`);
    site.env.ORRERY_HELM = `${site.folder}/helm.sh`;
    chmodSync(site.env.ORRERY_HELM, 0o755);
    assert.match(await said("up luna"), /ca.key gets a new value/);
    site.env.ORRERY_HELM = process.env.ORRERY_HELM;
    // Each full check of this chart has one rendering without the cluster.
    assert.deepEqual(site.read("helm.sh.log").match(/template/g), ["template"]);
    assert.notEqual(await key(), before);
  });

  it("refuses what the cluster has denied, before it changes another chart", async () => {
    const before = await revisions(site);
    setShop(site, { settings: "closed" });
    setWiki(site, 2, { size: "5Gi" });
    assert.match(
      await said("up luna", 1),
      /Kubernetes rejects PersistentVolumeClaim wiki\/files.{0,200}support resize/,
    );
    setWiki(site, 2, { replication: true });
    assert.match(await said("up luna", 1), /Helm cannot render chart wiki.{0,200}replication is missing/);
    assert.deepEqual(await revisions(site), before);
  });

  it("deploys both if the same run removes their causes", async () => {
    setDisks(site, true);
    setWiki(site, 2, { size: "5Gi" });
    await site.orrery("up luna");
    assert.equal((await site.api.get(files)).spec.resources.requests.storage, "5Gi");
    setDisks(site, true, ["mail", "replication"]);
    setWiki(site, 2, grown);
    await site.orrery("up luna");
  });

  it("keeps a dropped claim with the command of the hint", async () => {
    // An upgrade that could not be checked has protected the claim.
    await site.tool("kubectl annotate pvc files --namespace wiki helm.sh/resource-policy-");
    setWiki(site, 2, { ...grown, size: "" });
    const [, command] = /to keep the data, first run `[^`]*?(kubectl annotate .*?)`/.exec(await said("up luna", 1));
    await site.tool(command);
    await site.orrery("up luna");
    assert.equal((await site.api.get(files)).metadata.deletionTimestamp, undefined);
  });

  it("fails an up that leaves a workload without pods, until the hint is followed", async () => {
    setWiki(site, 2, { ...grown, hostNetwork: true });
    const { failure } = await site.outcome("up luna", 1);
    assert.match(JSON.stringify(failure), /wiki.*PodSecurity/);
    setWiki(site, 2, { ...grown, hostNetwork: true }, { podSecurity: "privileged" });
    await site.orrery("up luna");
  });
});
