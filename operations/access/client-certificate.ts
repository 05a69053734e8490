/**
 * Issues client certificates for the APIs of Talos and Kubernetes. `talosctl gen crt` cannot do this: it only supports
 * Ed25519 authorities and Talos' own roles, and it writes no name.
 */
import { createPrivateKey, generateKeyPairSync, type KeyObject, randomBytes, sign, X509Certificate } from "node:crypto";
import type { Authority } from "../rotation/record.ts";

export interface Client {
  user: string;
  /** A role of Talos, or a group of Kubernetes. */
  group: string;
  fromMs: number;
  untilMs: number;
}

/** Signature algorithms by the type of the authority's key, as the contents of an `AlgorithmIdentifier`. */
const algorithms: Record<string, { id: string; digest: string | null }> = {
  ed25519: { id: "06032b6570", digest: null },
  ec: { id: "06082a8648ce3d040302", digest: "sha256" },
  rsa: { id: "06092a864886f70d01010b0500", digest: "sha256" },
};

/** Returns a certificate and its new private key. Like the authority, both are PEM, base64 encoded. */
export function issueCertificate(authority: Authority, { user, group, fromMs, untilMs }: Client): Authority {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const signer = privateKeyOf(atob(authority.key));
  const algorithm = algorithms[signer.asymmetricKeyType ?? ""];
  if (!algorithm) throw new Error(`cannot sign with a key of the type ${signer.asymmetricKeyType}`);
  const body = der(
    0x30,
    der(0xa0, der(2, "02")),
    der(2, "5a", randomBytes(15)),
    der(0x30, algorithm.id),
    subjectOf(new X509Certificate(atob(authority.crt))),
    der(0x30, time(fromMs), time(untilMs)),
    der(0x30, attribute("55040a", group), attribute("550403", user)),
    publicKey.export({ type: "spki", format: "der" }),
    der(
      0xa3,
      der(
        0x30,
        // Key usage: digitalSignature.
        der(0x30, der(6, "551d0f"), der(1, "ff"), der(4, der(3, "0780"))),
        // Extended key usage: client authentication.
        der(0x30, der(6, "551d25"), der(4, der(0x30, der(6, "2b06010505070302")))),
      ),
    ),
  );
  const signed = der(0x30, body, der(0x30, algorithm.id), der(3, "00", sign(algorithm.digest, body, signer)));
  return {
    crt: btoa(new X509Certificate(signed).toString()),
    key: btoa(privateKey.export({ type: "sec1", format: "pem" }).toString()),
  };
}

/** Parses a key that Talos has written. Talos uses its own label for Ed25519 keys. */
export function privateKeyOf(pem: string): KeyObject {
  return createPrivateKey(pem.replaceAll("ED25519 PRIVATE KEY", "PRIVATE KEY"));
}

/** Returns the subject as it is encoded, because Go compares the bytes of names. */
function subjectOf({ raw }: X509Certificate): Buffer {
  const [body = raw] = elementsOf(raw);
  // Version, serial number, algorithm, issuer and validity come first.
  const subject = elementsOf(body)[5];
  if (!subject) throw new Error("the certificate of the authority has no subject");
  return subject;
}

/** Returns the elements of a sequence in DER. */
function elementsOf(sequence: Buffer): Buffer[] {
  const boundsAt = (offset: number): { start: number; end: number } => {
    const size = sequence.readUInt8(offset + 1);
    const digits = size < 0x80 ? 0 : size - 0x80;
    const start = offset + 2 + digits;
    return { start, end: start + (digits === 0 ? size : sequence.readUIntBE(offset + 2, digits)) };
  };
  const elements: Buffer[] = [];
  for (let offset = boundsAt(0).start; offset < sequence.length; offset = boundsAt(offset).end) {
    elements.push(sequence.subarray(offset, boundsAt(offset).end));
  }
  return elements;
}

/** Encodes an element in DER. Parts as text are hexadecimal digits. */
function der(tag: number, ...parts: (Buffer | string)[]): Buffer {
  const value = Buffer.concat(parts.map((part) => (typeof part === "string" ? Buffer.from(part, "hex") : part)));
  const { length } = value;
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), value]);
}

function attribute(type: string, text: string): Buffer {
  return der(0x31, der(0x30, der(6, type), der(0x0c, Buffer.from(text))));
}

function time(ms: number): Buffer {
  const digits = new Date(ms).toISOString().replace(/[-:T]/g, "").slice(2, 14);
  return der(0x17, Buffer.from(`${digits}Z`));
}
