import { X509Certificate } from "node:crypto";
import { AsnConvert } from "@peculiar/asn1-schema";
import { AttributeTypeAndValue, AttributeValue, Certificate } from "@peculiar/asn1-x509";
import { createAuthority, extendCertificate } from "../../src/operations/certificates/client-certificate.ts";
import type { Authority } from "../../src/operations/certificates/rotation-record.ts";

/** Returns a self-signed CA with a common name, such as a chart generates. */
export function authorityNamed(utf8String: string, days: number): Authority {
  const { crt, key } = createAuthority("kubernetes", "v1.14.1");
  const certificate = AsnConvert.parse(new X509Certificate(atob(crt)).raw, Certificate);
  const name = new AttributeTypeAndValue({ type: "2.5.4.3", value: new AttributeValue({ utf8String }) });
  for (const part of ["subject", "issuer"] as const) certificate.tbsCertificate[part][0]?.fill(name);
  return {
    key,
    crt: extendCertificate(new X509Certificate(Buffer.from(AsnConvert.serialize(certificate))), key, days),
  };
}
