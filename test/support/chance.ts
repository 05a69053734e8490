/** Generators for the values that Talos creates randomly, over their whole alphabets. */
import * as fc from "fast-check";

/** Cluster ID with a slash at the start, two in a row, and one before the end. */
export const awkwardId = "/+abc//dev/media+/0123456789ABCDEFGHIJKLM/A=";

const textOf = (alphabet: string, length: number): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom(...alphabet), minLength: length, maxLength: length });

const bytes = fc.uint8Array({ minLength: 32, maxLength: 32 }).map((each) => Buffer.from(each));

/** A key of 32 bytes in standard base64. */
export const base64Key: fc.Arbitrary<string> = fc.oneof(
  bytes.map((each) => each.toString("base64")),
  textOf("/+0a", 42).map((text) => `${text}A=`),
);

/** Talos 1.14 writes standard base64, and earlier versions write base64 for URLs. */
export const clusterId: fc.Arbitrary<string> = fc.oneof(
  base64Key,
  base64Key.map((key) => key.replaceAll("+", "-").replaceAll("/", "_")),
);

const tokenOf = (alphabet: string) => fc.tuple(textOf(alphabet, 6), textOf(alphabet, 16)).map((each) => each.join("."));

/** A bootstrap token. Some look like numbers in YAML. */
export const token: fc.Arbitrary<string> = fc.oneof(
  tokenOf("abcdefghijklmnopqrstuvwxyz0123456789"),
  tokenOf("0123456789"),
  tokenOf("01bex"),
  textOf("0123456789", 8).map((digits) => `123456.1234567e${digits}`),
);

/** The value of a secret key, as the lab or `openssl rand` generates it. */
export const password: fc.Arbitrary<string> = fc.oneof(
  clusterId,
  ...["0123456789abcdef", "0123456789e", "01b", "01_", "-_0a"].map((alphabet) => textOf(alphabet, 12)),
);
