import { X509Certificate } from "node:crypto";
import { z } from "zod";

export const pemCertificate = z.string().regex(/^-----BEGIN CERTIFICATE-----[\s\S]+-----END CERTIFICATE-----\s*$/, {
  error: "a certificate in PEM",
  abort: true,
});

/** One or more certificates that can be decoded, and nothing else: the text reaches objects that are not secret. */
export const pemBundle = pemCertificate.refine(
  (text) => text.split(/(?=-----BEGIN )/).every(isCertificate),
  "only complete certificates in PEM, without a key; copy them again",
);

function isCertificate(text: string): boolean {
  try {
    return new X509Certificate(text).raw.length > 0;
  } catch {
    return false;
  }
}
