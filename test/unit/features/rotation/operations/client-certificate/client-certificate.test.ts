import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import {
  createAuthority,
  issueCertificate,
  privateKeyOf,
} from "../../../../../../src/operations/certificates/client-certificate.ts";

describe("the issuer of certificates", () => {
  for (const [talos, api, label, curve] of [
    ["v1.14.9", "talos", "ED25519", undefined],
    ["v1.14.9", "kubernetes", "EC", "prime256v1"],
    ["v1.15.0", "talos", "EC", "secp384r1"],
    ["v1.15.0", "kubernetes", "EC", "secp384r1"],
  ] as const) {
    it(`creates an authority for ${api} on Talos ${talos}, and a client that OpenSSL accepts`, () => {
      const authority = createAuthority(api, talos);
      const ca = new X509Certificate(atob(authority.crt));
      assert.deepEqual([ca.ca, ca.subject, ca.verify(ca.publicKey)], [true, `O=${api}`, true]);
      assert.equal(ca.publicKey.asymmetricKeyDetails?.namedCurve, curve);
      if (curve === "secp384r1") assert.equal(ca.signatureAlgorithm, "ecdsa-with-SHA384");
      assert.ok(atob(authority.key).startsWith(`-----BEGIN ${label} PRIVATE KEY-----`));

      // From 2050 on, times have another encoding.
      const times = { fromMs: Date.UTC(2030, 0), untilMs: Date.UTC(2051, 0) };
      const { crt, key } = issueCertificate(authority, { user: "zoë, O=os:admin", group: "os:reader", ...times });
      const client = new X509Certificate(atob(crt));
      assert.ok(client.checkIssued(ca) && client.verify(ca.publicKey) && !client.ca);
      assert.ok(client.checkPrivateKey(privateKeyOf(atob(key))));
      assert.deepEqual({ ...client.toLegacyObject().subject }, { O: "os:reader", CN: "zoë, O=os:admin" });
      assert.deepEqual({ fromMs: client.validFromDate.getTime(), untilMs: client.validToDate.getTime() }, times);
    });
  }
});
