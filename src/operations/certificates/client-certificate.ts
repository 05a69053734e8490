/**
 * Issues certificates for the APIs of Talos and Kubernetes. `talosctl gen crt` cannot do this: it only supports Ed25519
 * authorities and Talos' own roles, and it writes no name. Certificates and keys are PEM, base64 encoded.
 */

import { createPrivateKey, generateKeyPairSync, type KeyObject, randomBytes, sign, X509Certificate } from "node:crypto";
import { createRequire } from "node:module";
import type { Extension, Name } from "@peculiar/asn1-x509";
import { talosHas } from "../../config/talos-versions.ts";
import type { Api, Authority } from "./rotation-record.ts";

interface Client {
  user: string;
  /** A role of Talos, or a group of Kubernetes. */
  group: string;
  fromMs: number;
  untilMs: number;
}

interface Template extends Pick<Client, "fromMs" | "untilMs"> {
  subject: Name;
  keys: { publicKey: KeyObject; privateKey: KeyObject };
  extensions: Extension[];
}

const organization = "2.5.4.10";
const commonName = "2.5.4.3";

/** Signature algorithms by the curve or the type of the authority's key. */
const algorithms: Record<string, { algorithm: string; parameters?: null; digest: string | null }> = {
  ed25519: { algorithm: "1.3.101.112", digest: null },
  ec: { algorithm: "1.2.840.10045.4.3.2", digest: "sha256" },
  secp384r1: { algorithm: "1.2.840.10045.4.3.3", digest: "sha384" },
  rsa: { algorithm: "1.2.840.113549.1.1.11", parameters: null, digest: "sha256" },
};

/** Returns a client certificate and its new private key. */
export function issueCertificate(authority: Authority, { user, group, fromMs, untilMs }: Client): Authority {
  const x509 = library();
  const { raw } = new X509Certificate(atob(authority.crt));
  const issuer = x509.AsnConvert.parse(raw, x509.Certificate).tbsCertificate.subject;
  const subject = nameOf({ [organization]: group, [commonName]: user });
  const keys = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const extensions = [
    extension(x509.id_ce_keyUsage, new x509.KeyUsage(x509.KeyUsageFlags.digitalSignature), true),
    extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage([x509.id_kp_clientAuth])),
  ];
  return signed({ subject, keys, extensions, fromMs, untilMs }, issuer, privateKeyOf(atob(authority.key)));
}

/**
 * Returns a new authority, with the same properties as those of a Talos version.
 * Source: github.com/siderolabs/talos, v1.14.1 and v1.15.0: pkg/machinery/config/generate/secrets/ca.go.
 */
export function createAuthority(api: Api, talos: string): Authority {
  const x509 = library();
  const subject = nameOf({ [organization]: api });
  const namedCurve = talosHas(talos, "p384Authorities") ? "P-384" : "P-256";
  const isEdwards = api === "talos" && namedCurve === "P-256";
  const keys = isEdwards ? generateKeyPairSync("ed25519") : generateKeyPairSync("ec", { namedCurve });
  const { digitalSignature, keyCertSign } = x509.KeyUsageFlags;
  const extensions = [
    extension(x509.id_ce_keyUsage, new x509.KeyUsage(digitalSignature | keyCertSign), true),
    extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage([x509.id_kp_serverAuth, x509.id_kp_clientAuth])),
    extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: true }), true),
    // During a rotation, two authorities have the same name, and this identifier tells them apart.
    extension(x509.id_ce_subjectKeyIdentifier, new x509.SubjectKeyIdentifier(randomBytes(20))),
  ];
  return signed({ subject, keys, extensions, ...validFor(3650) }, subject, keys.privateKey);
}

/** Returns the same certificate with a new lifetime. @param issuerKey private key of its authority */
export function extendCertificate({ raw, publicKey }: X509Certificate, issuerKey: string, days: number): string {
  const x509 = library();
  const { subject, issuer, extensions = [] } = x509.AsnConvert.parse(raw, x509.Certificate).tbsCertificate;
  const content = { subject, extensions: [...extensions], ...validFor(days) };
  return certificateOf(content, publicKey, issuer, privateKeyOf(atob(issuerKey)));
}

/** Returns a validity period that starts five minutes ago, because the clock of a node can be behind. */
export function validFor(days: number): Pick<Client, "fromMs" | "untilMs"> {
  return { fromMs: Date.now() - 300_000, untilMs: Date.now() + days * 86_400_000 };
}

/** Parses a key that Talos has written. Talos uses its own label for Ed25519 keys. */
export function privateKeyOf(pem: string): KeyObject {
  return createPrivateKey(pem.replaceAll("ED25519 PRIVATE KEY", "PRIVATE KEY"));
}

function keyText(key: KeyObject): string {
  if (key.asymmetricKeyType === "ec") return key.export({ type: "sec1", format: "pem" }).toString();
  return key.export({ type: "pkcs8", format: "pem" }).toString().replaceAll("PRIVATE KEY", "ED25519 PRIVATE KEY");
}

function signed({ keys, ...content }: Template, issuer: Name, signer: KeyObject): Authority {
  return { crt: certificateOf(content, keys.publicKey, issuer, signer), key: btoa(keyText(keys.privateKey)) };
}

function certificateOf(content: Omit<Template, "keys">, key: KeyObject, issuer: Name, signer: KeyObject): string {
  const { subject, extensions, fromMs, untilMs } = content;
  const x509 = library();
  const { AsnConvert } = x509;
  const { digest, ...identifier } =
    algorithms[signer.asymmetricKeyDetails?.namedCurve ?? ""] ?? algorithms[signer.asymmetricKeyType ?? ""] ?? {};
  if (digest === undefined) throw new Error(`cannot sign with a key of the type ${signer.asymmetricKeyType}`);
  const signatureAlgorithm = new x509.AlgorithmIdentifier(identifier);
  const publicKey = key.export({ type: "spki", format: "der" });
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    // The first byte keeps the number positive.
    serialNumber: Uint8Array.of(0x5a, ...randomBytes(15)).buffer,
    signature: signatureAlgorithm,
    issuer,
    validity: new x509.Validity({ notBefore: new Date(fromMs), notAfter: new Date(untilMs) }),
    subject,
    subjectPublicKeyInfo: AsnConvert.parse(publicKey, x509.SubjectPublicKeyInfo),
    extensions: new x509.Extensions(extensions),
  });
  const signatureValue = Uint8Array.from(
    sign(digest, Buffer.from(AsnConvert.serialize(tbsCertificate)), signer),
  ).buffer;
  const der = AsnConvert.serialize(new x509.Certificate({ tbsCertificate, signatureAlgorithm, signatureValue }));
  return btoa(new X509Certificate(Buffer.from(der)).toString());
}

function nameOf(attributes: Record<string, string>): Name {
  const x509 = library();
  const parts = Object.entries(attributes).map(
    ([type, utf8String]) => new x509.AttributeTypeAndValue({ type, value: new x509.AttributeValue({ utf8String }) }),
  );
  return new x509.Name(parts.map((part) => new x509.RelativeDistinguishedName([part])));
}

function extension(extnID: string, value: object, critical = false): Extension {
  const x509 = library();
  return new x509.Extension({ extnID, critical, extnValue: new x509.OctetString(x509.AsnConvert.serialize(value)) });
}

/** Loaded on demand, because most commands issue no certificate. */
function library(): typeof import("@peculiar/asn1-x509") & typeof import("@peculiar/asn1-schema") {
  const load = createRequire(import.meta.url);
  return { ...load("@peculiar/asn1-schema"), ...load("@peculiar/asn1-x509") };
}
