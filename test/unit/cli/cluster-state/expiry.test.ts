import assert from "node:assert/strict";
import { stringify } from "yaml";
import { expiryNotices } from "../../../../src/cli/cluster-state/expiry.ts";
import { issueCertificate } from "../../../../src/operations/certificates/client-certificate.ts";
import { certificate, key } from "../../proxmox/test-certificate.ts";

describe("notices about the credentials in the state", () => {
  function notices(daysLeft: number, within?: number): string {
    const client = { user: "admin", group: "system:masters", fromMs: 0, untilMs: Date.now() + daysLeft * 86_400_000 };
    const { crt } = issueCertificate({ crt: btoa(certificate), key: btoa(key) }, client);
    const kubeconfig = stringify({ users: [{ user: { "client-certificate-data": crt } }] });
    return expiryNotices("luna", { kubeconfig }, within).join("\n");
  }

  it("begin 60 days before a certificate expires, or at the given time", () => {
    assert.deepEqual([notices(90), notices(50, 30)], ["", ""]);
    assert.match(notices(50), /^the certificate in the kubeconfig expires on 20\d\d-.*$/);
  });

  it("name `up` once it has expired", () => {
    assert.match(notices(-1), /^the kubeconfig in the state has expired; to renew it, run .* up luna.*$/);
  });
});
