/**
 * Decides whether to trust a host, before any credentials are sent to it.
 * Source: github.com/proxmox/pve-manager: PVE/API2/Certificates.pm (`info`, which every user can read);
 * github.com/proxmox/pve-cluster: src/PVE/Cluster/Setup.pm (`gen_pve_ssl_cert`).
 */
import { X509Certificate } from "node:crypto";
import { request } from "node:https";
import { checkServerIdentity, type TLSSocket } from "node:tls";
import { hostOfEndpoint } from "../../model/endpoint.ts";
import { localNetworkHint } from "../../proxmox/macos.ts";
import { useSystemNetwork } from "../../setup/network/system-network.ts";
import { UsageError } from "../command-line/arguments.ts";
import type { Dialog } from "../command-line/dialog.ts";
import { agrees } from "../command-line/dialog.ts";
import type { Get } from "../doctor/findings.ts";

/** Returns the certificate of an endpoint, and whether this machine trusts it. */
export function readCertificate(endpoint: string): Promise<{ certificate: X509Certificate; isTrusted: boolean }> {
  useSystemNetwork(endpoint);
  return new Promise((resolve, reject) => {
    // In a resumed session, the host does not send its certificate.
    const options = { method: "HEAD", rejectUnauthorized: false, timeout: 15_000, session: undefined };
    const sent = request(endpoint, options, (response) => {
      const socket = response.socket as TLSSocket;
      const certificate = socket.getPeerX509Certificate();
      if (certificate) resolve({ certificate, isTrusted: socket.authorized });
      socket.destroy(new Error("no certificate"));
      response.on("error", () => {});
    });
    sent.on("timeout", () => sent.destroy(new Error("no response")));
    sent.on("error", ({ code, message }: NodeJS.ErrnoException) =>
      reject(
        new Error(
          `cannot connect to ${endpoint}: ${code ?? message}${localNetworkHint(code)}; use the address of the host's web interface`,
        ),
      ),
    );
    sent.end();
  });
}

/** @param fingerprints that the user has given @throws UsageError unless the user accepts the certificate */
export async function confirmCertificate(
  endpoint: string,
  { fingerprint256 }: X509Certificate,
  fingerprints: string[],
  dialog: Dialog,
): Promise<void> {
  const digits = (text: string) => text.replaceAll(":", "").toUpperCase();
  if (fingerprints.map(digits).includes(digits(fingerprint256))) return;
  const problem = `does not trust the certificate of ${endpoint}, which has the fingerprint`;
  const source = "`pvenode cert info` on the host";
  if (dialog.ask && fingerprints.length === 0) {
    dialog.tell(`This machine ${problem}`);
    dialog.tell(`  ${fingerprint256}`);
    if (await agrees(dialog, `Does ${source} show the same?`, "no")) return;
  }
  throw new UsageError(
    `this machine ${problem} ${fingerprint256}; if ${source} shows the same, pass it with --fingerprint`,
  );
}

/** Returns why later commands would reject a certificate even if they trusted its CA. */
export function obstacleOf(endpoint: string, certificate: X509Certificate): string | undefined {
  if (Date.parse(certificate.validTo) < Date.now())
    return "it has expired; run `pvecm updatecerts --force` on the host";
  const name = hostOfEndpoint(endpoint);
  if (!checkServerIdentity(name, certificate.toLegacyObject())) return undefined;
  return `it is not valid for ${name}; use one of its names (${certificate.subjectAltName?.replace(/DNS:|IP Address:/g, "") ?? "none"})`;
}

/**
 * Returns the CA that has signed a certificate, if the host has it. Unlike the certificate, the CA survives a renewal.
 */
export async function authorityOf(certificate: X509Certificate, get: Get): Promise<string | undefined> {
  const files = await get<{ pem?: string }[]>("/nodes/localhost/certificates/info");
  return [...files.flatMap(({ pem }) => (pem ? new X509Certificate(pem) : [])), certificate]
    .find(({ publicKey }) => certificate.verify(publicKey))
    ?.toString();
}
