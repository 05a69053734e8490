import { generateKeyPairSync, randomBytes } from "node:crypto";
import type { ExpectedSecret } from "../../model/facts.ts";

interface Format {
  create: () => string;
  /** Says what a value cannot do yet. @default none */
  note?: string;
}

const hex = (characters: number): string => randomBytes(characters / 2).toString("hex");

/** Generators for the field `random` of a secret. */
export const formats: Record<NonNullable<ExpectedSecret["random"]>, Format> = {
  hex32: { create: () => hex(32) },
  hex64: { create: () => hex(64) },
  // Password policies require all four classes of characters.
  password: { create: () => `Zz9-${hex(32)}` },
  rsa: {
    create: () =>
      String(generateKeyPairSync("rsa", { modulusLength: 4096 }).privateKey.export({ type: "pkcs8", format: "pem" })),
  },
  htpasswd: {
    create: () => `unused:{SHA}${randomBytes(20).toString("base64")}`,
    note: "it admits nobody; replace it if another stack needs access",
  },
  placeholder: { create: () => hex(32), note: "a placeholder; replace it when you have the real value" },
};
