import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { endTokenRenewal } from "../../../../src/features/gitops/operations/sveltos-token.compat.ts";
import { issueCertificate, validFor } from "../../../../src/operations/certificates/client-certificate.ts";
import { expiringCertificates } from "../../../../src/operations/certificates/expiring-certificates.ts";
import { dueRenewals } from "../../../../src/operations/certificates/hubble-certificates.ts";
import { authorityNamed } from "../../../support/authority.ts";
import { fakeKubectl, fileOf } from "../../../support/kubectl.ts";
import { planned } from "../../catalogue/planned.ts";

const dayMs = 86_400_000;
const parsed = (base64 = "") => new X509Certificate(atob(base64));

describe("certificates of add-ons", () => {
  const kubectl = fakeKubectl();
  let secrets: Record<string, Record<string, string>>;
  const cilium = (values = {}) => planned("sol", "cilium", { values });
  const server = (key = "tls.crt") => parsed(secrets["hubble-server-certs"]?.[key]);
  const due = (values = {}) =>
    dueRenewals({ kubeconfig: "", name: "cilium", namespace: "kube-system" }, cilium(values).values);

  function install(days: number, ca = authorityNamed("Cilium CA", days), issuer = ca): void {
    const { crt } = issueCertificate(issuer, { user: "server", group: "hubble", ...validFor(days) });
    const issued = { "ca.crt": ca.crt, "tls.crt": crt };
    secrets = {
      "cilium-ca": { "ca.crt": ca.crt, "ca.key": ca.key },
      "hubble-server-certs": issued,
      "envoy-gateway": issued,
    };
    kubectl.respond = (command, args) => {
      const [verb, , name = ""] = command.split(" ");
      if (verb === "patch") secrets[name] = { ...secrets[name], ...JSON.parse(fileOf("--patch-file", args)).data };
      return secrets[name] ? JSON.stringify({ metadata: { name }, data: secrets[name] }) : "";
    };
  }

  it("extends Hubble's three years to ten, once, and old and new certificates trust each other", async () => {
    install(1095);
    const old = server();
    const renewals = await due();
    assert.equal(server().serialNumber, old.serialNumber, "a preview changes nothing");
    for (const { apply } of renewals) await apply();
    const ca = parsed(secrets["cilium-ca"]?.["ca.crt"]);
    for (const { validToDate } of [ca, server()])
      assert.equal(Math.round((validToDate.getTime() - Date.now()) / dayMs), 3650);
    assert.ok(ca.ca && old.checkIssued(ca) && old.verify(ca.publicKey));
    assert.ok(server().verify(server("ca.crt").publicKey) && server().publicKey.equals(old.publicKey));
    assert.deepEqual(await due(), []);
  });

  it("finishes an interrupted renewal", async () => {
    install(10);
    await (await due())[0]?.apply();
    assert.deepEqual(
      (await due()).map(({ secret }) => secret),
      ["hubble-server-certs"],
    );
  });

  it("does not renew what the user or another tool has issued", async () => {
    install(10);
    assert.deepEqual(await due({ tls: { ca: { cert: "own" } } }), []);
    for (const auto of [{ method: "certmanager" }, { enabled: false }])
      assert.deepEqual(await due({ hubble: { tls: { auto } } }), []);
    install(10, authorityNamed("Company", 10));
    assert.deepEqual(await due(), []);
    install(10, authorityNamed("Cilium CA", 3650), authorityNamed("Cilium CA", 3650));
    assert.deepEqual(await due(), []);
  });

  it("warns 90 days before the user must act", async () => {
    install(1000, authorityNamed("Cilium CA", 500));
    const end = server("ca.crt").validToDate;
    const envoy = { name: "envoy-gateway", namespace: { name: "gateways" }, values: {} };
    const warnings = (daysLeft: number, values = {}) =>
      expiringCertificates("kubeconfig", [cilium(values), envoy], end.getTime() - daysLeft * dayMs);
    const hint = `on ${end.toISOString().slice(0, 10)}; to renew it, see docs/replace-credentials.md`;
    assert.deepEqual(await warnings(91), []);
    assert.deepEqual(await warnings(89), [
      `Hubble's certificate expires ${hint}#hubble`,
      `Envoy Gateway's internal certificate expires ${hint}#envoy-gateway`,
    ]);
    assert.equal((await warnings(-1))[0], `Hubble's certificate expired ${hint}#hubble`);
    const byJob = { hubble: { tls: { auto: { method: "cronJob" } } } };
    assert.deepEqual(await warnings(456, byJob), []);
    assert.deepEqual(await warnings(454, byJob), [`Hubble's CA expires ${hint}#hubble-from-argo-cd`]);
  });
});

describe("the renewal of Sveltos' token", () => {
  const kubectl = fakeKubectl();

  async function patchesWith(registerMgmtCluster: object): Promise<unknown[]> {
    const patches: unknown[] = [];
    kubectl.respond = (_, args) => String(patches.push(JSON.parse(fileOf("--patch-file", args))));
    const { values } = planned("sol", "sveltos", { values: { registerMgmtClusterJob: { registerMgmtCluster } } });
    await endTokenRenewal("", { name: "mgmt", namespace: "mgmt" }, values);
    return patches;
  }

  it("ends with the default values", async () => {
    assert.deepEqual(await patchesWith({}), [{ spec: { tokenRequestRenewalOption: null } }]);
  });

  it("continues if the job stores no permanent token", async () => {
    assert.deepEqual(await patchesWith({ args: ["--labels=a=b"] }), []);
    assert.deepEqual(await patchesWith({ extraArgs: { "skip-self-registration": "true" } }), []);
  });
});
