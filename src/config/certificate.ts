import { X509Certificate } from "node:crypto";
import { z } from "zod";

export const pemCertificate = z.string().regex(/^-----BEGIN CERTIFICATE-----[\s\S]+-----END CERTIFICATE-----\s*$/, {
  error: "a certificate in PEM",
  abort: true,
});

/** One or more valid certificates. Keys are refused, because the text is stored in objects that aren't secret. */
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
