/** Changes charts through the command line. Each test continues with the cluster of the previous one. */
import assert from "node:assert/strict";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { ReleaseChanges } from "../../../src/model/chart-changes.ts";
import { RealApiSite, useSite } from "./support/real-api-site.ts";
import { changesBetween, driftOf, imagesOf, keyOf, liveObjects, type Objects, revisions } from "./support/releases.ts";
import { setLogin, setShop } from "./support/shop.ts";

const claim = "/api/v1/namespaces/shop/persistentvolumeclaims/data";
const secret = "AGE-SECRET-KEY-1EXAMPLE";
const passwords = ["first-Zq81xw", "second-Kd52vn", "manual-Tm37rb"];
const newSpec = { size: "small", note: "new" };

describe("charts with the real Kubernetes provider", function () {
  const site = new RealApiSite();
  useSite(this, site);

  /** Returns the revision of the release `login`, and the password in its Secret. */
  async function login(): Promise<[number, string]> {
    const found = await site.api.get("/api/v1/namespaces/login/secrets/login");
    return [(await revisions(site)).login, atob(found?.data.password)];
  }

  it("deploys charts, and Secrets from secret keys", async () => {
    await site.pulumi("stack init luna");
    await site.orrery(
      `exec --stack luna pulumi config set-all --secret ageKey=${secret} --secret loginPassword=${passwords[0]}`,
    );
    const stringData = { key: `\${secret:ageKey}` };
    site.setAddons({
      keys: { manifests: [{ apiVersion: "v1", kind: "Secret", metadata: { name: "sops-age" }, stringData }] },
      "cert-manager": { chart: { version: "v1.20.3" } },
      spegel: true,
    });
    site.edit("luna", (config) => Object.assign(config, { acceptRisks: { "spegel-shares-images": true } }));
    setShop(site, { serviceType: "NodePort" });
    setLogin(site);
    await site.orrery("up luna");
    assert.deepEqual((await site.api.get("/api/v1/namespaces/keys/secrets/sops-age"))?.data, { key: btoa(secret) });
    assert.equal((await site.api.get("/api/v1/namespaces/shop/services/web"))?.spec.type, "NodePort");
    assert.equal((await site.api.get(claim))?.status.phase, "Bound");
    assert.deepEqual(await login(), [1, passwords[0]]);
  });

  it("previews exactly the objects, restarts and images that an upgrade changes", async () => {
    const namespaces = { "cert-manager": "cert-manager", shop: "shop" };
    const read = (): Promise<Objects[]> =>
      Promise.all(Object.entries(namespaces).map(([name, namespace]) => liveObjects(site, name, namespace)));
    site.setAddons({ "cert-manager": { chart: { version: "v1.21.1" } } });
    setShop(site, { serviceType: "NodePort", tag: 2, settings: "open" });
    const before = await read();
    const charts: ReleaseChanges[] = (await site.outcome("up luna")).charts ?? [];
    assert.deepEqual(charts.map(({ addon }) => addon).sort(), Object.keys(namespaces));
    const after = await read();
    const names = Object.keys(namespaces);
    const previewed = names.map((name) => {
      const { objects, regenerated = [], restarts, images, unchecked } = charts.find(({ addon }) => addon === name);
      const changes = [
        ...objects.map((object) => `${object.action} ${keyOf(object)}`),
        ...regenerated.map((object) => `update ${keyOf(object)}`),
        ...restarts.map((object) => `restart ${keyOf(object)}`),
      ];
      return { name, changes: changes.sort(), images: [...new Set(images.map(({ to }) => to))].sort(), unchecked };
    });
    const happened = names.map((name, index) => {
      const images = imagesOf(after[index]).filter((image) => !imagesOf(before[index]).includes(image));
      return { name, changes: changesBetween(before[index], after[index]), images, unchecked: [] };
    });
    assert.ok(happened.every(({ changes }) => changes.length > 0));
    assert.deepEqual(previewed, happened);
  });

  it("fails the preview for a mistyped value, a broken template and an immutable field", async () => {
    setShop(site, { limits: { order: 1 } });
    site.write("charts/login/templates/broken.yaml", "{{ .Values.missing.key }}");
    const text = (await site.pulumi("preview --stack luna", 1)).text.replace(/\s+/g, " ");
    assert.match(text, /addons\.shop\.values.{0,300}order'? (is )?not allowed/);
    assert.match(text, /addons\.login.{0,400}nil pointer evaluating/);
    rmSync(join(site.folder, "charts/login/templates/broken.yaml"));
    setShop(site, { app: "other" });
    assert.match((await site.orrery("preview luna", 1)).text, /addons\.shop.{0,300}spec\.selector.{0,300}immutable/s);
  });

  it("refuses a value that deletes a bound claim, before any change", async () => {
    const before = await revisions(site);
    setShop(site, { persistence: false });
    const { text } = await site.pulumi("up --stack luna --yes --skip-preview", 1);
    assert.match(text, /shop\/persistentvolumeclaim\/data/);
    assert.equal((await site.api.get(claim)).metadata.deletionTimestamp, undefined);
    assert.deepEqual(await revisions(site), before);
  });

  it("lists the objects in plain Pulumi, removes the last values, and deploys a new field of a CRD", async () => {
    setShop(site, undefined, newSpec);
    // Plain Pulumi gets no temporary folder of its own, so the program must delete the provider's kubeconfig.
    const { text } = await site.pulumi("up --stack luna --yes");
    assert.match(text, /ConfigMap.*settings/);
    assert.equal((await site.api.get("/api/v1/namespaces/shop/services/web"))?.spec.type, "ClusterIP");
    assert.deepEqual((await site.api.get("/apis/example.net/v1/namespaces/shop/widgets/first"))?.spec, newSpec);
    assert.deepEqual(await login(), [1, passwords[0]]);
  });

  it("upgrades a release when its secret value changes", async () => {
    await site.orrery(`exec --stack luna pulumi config set --secret loginPassword ${passwords[1]}`);
    await site.orrery("up luna --verbose");
    assert.deepEqual(await login(), [2, passwords[1]]);
  });

  it("reports a secret value as drift after a change with helm, until one repair", async () => {
    await site.tool(`helm upgrade login charts/login -n login --reuse-values --set auth.phrase=${passwords[2]}`);
    const found = await driftOf(site, 3);
    assert.deepEqual([found.length > 0, found.filter((line) => !line.includes("login"))], [true, []]);
    await site.orrery("up luna --refresh --verbose");
    // Unlike `orrery up`, this never skips the stack.
    await site.pulumi("up --stack luna --yes --skip-preview");
    assert.deepEqual(await login(), [4, passwords[1]]);
  });

  it("says without Helm what was not checked, and keeps the claim", async () => {
    setShop(site, { persistence: false }, newSpec);
    site.env.ORRERY_HELM = "none";
    const { text } = await site.orrery("up luna");
    assert.match(text, /not\s+rendered/);
    assert.equal((await site.api.get(claim)).metadata.deletionTimestamp, undefined);
  });

  it("has left no kubeconfig, and has shown and stored no secret", () => {
    const having = (folder: string, text: string): string[] =>
      site.files(folder).filter((file) => readFileSync(file).includes(text));
    assert.deepEqual(having(site.temporary, /client-key-data: ([\w+/=]+)/.exec(site.api.kubeconfig)[1]), []);
    assert.deepEqual(
      [secret, ...passwords].flatMap((text) => [text, btoa(text)]).flatMap((text) => having(site.folder, text)),
      [],
    );
  });
});
