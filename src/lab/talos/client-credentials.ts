import { createPublicKey, X509Certificate } from "node:crypto";
import { withRecentResults } from "../../config/recent-results.ts";
import { privateKeyOf } from "../../operations/certificates/client-certificate.ts";
import { sha256 } from "../../util/checksums.ts";
import { TalosError } from "./errors.ts";

/** Credentials of a caller of the Talos API; all PEM, base64 encoded. */
export interface ClientCredentials {
  caCertificate: string;
  clientCertificate: string;
  clientKey: string;
}

/** Results by content, so that a certificate is only checked once. */
const checked = new Map<string, TalosError | undefined>();
const issuers = new Map<string, boolean>();

/** Reads a certificate: PEM, base64 encoded. */
export const certificateOf: (base64: string) => X509Certificate = withRecentResults(
  (base64) => new X509Certificate(decode(base64)),
);

/**
 * Simulates the TLS handshake with mutual certificates.
 * @param serverCa the CA of the machine's certificate: PEM, base64 encoded
 * @param accepted the CAs of its clients
 * @throws TalosError Unavailable with the message of a failed handshake
 */
export function verifyHandshake(credentials: ClientCredentials, serverCa: string, accepted = [serverCa]): void {
  const key = sha256(JSON.stringify([credentials, serverCa, accepted]));
  if (!checked.has(key)) checked.set(key, problemOf(credentials, serverCa, accepted));
  const problem = checked.get(key);
  if (problem) throw problem;
}

function problemOf(credentials: ClientCredentials, serverCa: string, accepted: string[]): TalosError | undefined {
  if (!trusts(credentials.caCertificate, serverCa)) {
    return handshakeError("tls: failed to verify certificate: x509: certificate signed by unknown authority");
  }
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(decode(credentials.clientCertificate));
    const own = createPublicKey(privateKeyOf(decode(credentials.clientKey)));
    if (!own.equals(certificate.publicKey)) return handshakeError("tls: private key does not match public key");
  } catch {
    return handshakeError("tls: failed to find any PEM data in certificate input");
  }
  if (!accepted.some((ca) => issuedBy(certificate.toString(), ca)))
    return handshakeError("remote error: tls: unknown certificate authority");
  if (certificate.validToDate.getTime() < Date.now()) return handshakeError("remote error: tls: expired certificate");
  return undefined;
}

/** Returns whether a client's certificates contain a CA; both are PEM, base64 encoded. */
export function trusts(certificates: string, ca: string): boolean {
  return decode(certificates).includes(decode(ca).trim());
}

export function handshakeError(reason: string): TalosError {
  return new TalosError(
    "Unavailable",
    `connection error: desc = "transport: authentication handshake failed: ${reason}"`,
  );
}

/** Returns whether the PEM certificate was issued by the base64 encoded PEM CA. */
export function issuedBy(certificatePem: string, ca: string): boolean {
  const key = sha256(`${certificatePem}/${ca}`);
  let answer = issuers.get(key);
  if (answer === undefined) {
    try {
      answer = new X509Certificate(certificatePem).verify(new X509Certificate(decode(ca)).publicKey);
    } catch {
      answer = false;
    }
    issuers.set(key, answer);
  }
  return answer;
}

/** Returns whether a certificate expires within 30 days. This uses real time, because it is a real certificate. */
export function expiresSoon(certificate: string | undefined): boolean {
  if (!certificate) return false;
  return certificateOf(certificate).validToDate.getTime() < Date.now() + 30 * 24 * 3_600_000;
}

export function isExpired(certificate: string): boolean {
  return certificateOf(certificate).validToDate.getTime() < Date.now();
}

export function decode(base64: string): string {
  return Buffer.from(base64, "base64").toString("utf8");
}

export function encode(text: string): string {
  return Buffer.from(text, "utf8").toString("base64");
}
