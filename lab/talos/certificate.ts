import { generateKeyPairSync, randomBytes, sign } from "node:crypto";
import { privateKeyOf } from "./client-credentials.ts";

const validityMs = 365 * 24 * 3_600_000;

/**
 * Issues the client certificate in a kubeconfig, like Talos. `talosctl gen crt` cannot do this: it supports no EC
 * authorities, and only Talos' own roles.
 * @param authorityKey private key of the authority, PEM. With the Ed25519 key of the Talos API, it is for a talosconfig.
 * @param nowMs time of the issue
 * @returns certificate and private key, both PEM
 */
export function issueAdminCertificate(authorityKey: string, nowMs = Date.now()): { certificate: string; key: string } {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const signer = privateKeyOf(authorityKey);
  const isTalos = signer.asymmetricKeyType === "ed25519";
  // Ed25519, or ecdsa-with-SHA256
  const algorithm = der(0x30, der(6, isTalos ? "2b6570" : "2a8648ce3d040302"));
  const body = der(
    0x30,
    der(0xa0, der(2, "02")),
    der(2, "5a", randomBytes(15)),
    algorithm,
    // Go compares the bytes of names, and the authority has a PrintableString.
    der(0x30, attribute("55040a", isTalos ? "talos" : "kubernetes", 0x13)),
    der(0x30, time(nowMs - 10_000), time(nowMs + validityMs)),
    der(0x30, attribute("55040a", isTalos ? "os:admin" : "system:masters"), attribute("550403", "admin")),
    publicKey.export({ type: "spki", format: "der" }),
    der(
      0xa3,
      der(
        0x30,
        // Key usage: digitalSignature and keyEncipherment.
        der(0x30, der(6, "551d0f"), der(1, "ff"), der(4, der(3, "05a0"))),
        // Extended key usage: client authentication.
        der(0x30, der(6, "551d25"), der(4, der(0x30, der(6, "2b06010505070302")))),
      ),
    ),
  );
  const signature = sign(isTalos ? null : "sha256", body, signer);
  const lines =
    der(0x30, body, algorithm, der(3, "00", signature))
      .toString("base64")
      .match(/.{1,64}/g) ?? [];
  return {
    certificate: `-----BEGIN CERTIFICATE-----\n${lines.join("\n")}\n-----END CERTIFICATE-----\n`,
    key: privateKey.export({ type: "sec1", format: "pem" }).toString(),
  };
}

/** Encodes an element in DER. Parts as text are hexadecimal digits. */
function der(tag: number, ...parts: (Buffer | string)[]): Buffer {
  const value = Buffer.concat(parts.map((part) => (typeof part === "string" ? Buffer.from(part, "hex") : part)));
  const { length } = value;
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), value]);
}

function attribute(type: string, text: string, tag = 0x0c): Buffer {
  return der(0x31, der(0x30, der(6, type), der(tag, Buffer.from(text))));
}

function time(ms: number): Buffer {
  const digits = new Date(ms).toISOString().replace(/[-:T]/g, "").slice(2, 14);
  return der(0x17, Buffer.from(`${digits}Z`));
}
