/**
 * The transit engine of a simulated Vault, with which the Pulumi engine encrypts the data keys of stacks. A passphrase
 * would also work, but deriving a key from it takes 250 ms in every process of the engine.
 * Source: github.com/hashicorp/vault, api-docs/secret/transit.mdx (encrypt and decrypt data);
 * gocloud.dev/secrets/hashivault 0.46.0, vault.go (paths, variables of the environment).
 */

import { createCipheriv, createDecipheriv, randomBytes, timingSafeEqual } from "node:crypto";
import { chmodSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { join } from "node:path";
import { text as readText } from "node:stream/consumers";
import { messageOf } from "../../model/message.ts";
import { serveHttp } from "../loopback.ts";

const keyName = "orrery";
/** URL of the secrets provider for the lab's stacks. */
export const secretsProvider = `hashivault://${keyName}`;

const keyBytes = 32;
const nonceBytes = 12;
const tagBytes = 16;
const prefix = "vault:v1:";

export type Transit = Awaited<ReturnType<typeof openTransit>>;

/**
 * Starts the transit engine on this machine. Its key is in a file in the lab's folder that only the owner can read.
 * Clients need a token, which changes with each start.
 */
export async function openTransit(folder: string) {
  const key = keyIn(join(folder, "vault.key"));
  const token = randomBytes(24).toString("base64url");
  const { url, close } = await serveHttp(async (request, response) => {
    const { status, body } = await answer(request, key, token);
    response.writeHead(status, { "content-type": "application/json" });
    response.end(JSON.stringify(body));
  });
  return {
    /** Environment variables for a Vault client that uses this server. */
    env: {
      VAULT_SERVER_URL: url,
      VAULT_SERVER_TOKEN: token,
      // Overrides a setting for the user's own Vault.
      VAULT_AGENT_ADDR: "",
      VAULT_HTTP_PROXY: "",
      VAULT_PROXY_ADDR: "",
    },
    close,
  };
}

interface Answer {
  status: number;
  body: { data: Record<string, string> } | { errors: string[] };
}

const refuse = (status: number, error: string): Answer => ({ status, body: { errors: [error] } });

async function answer(request: IncomingMessage, key: Buffer, token: string): Promise<Answer> {
  if (!same(String(request.headers["x-vault-token"] ?? ""), token)) return refuse(403, "permission denied");
  const [, operation] = new RegExp(`^/v1/transit/(encrypt|decrypt)/${keyName}$`).exec(request.url ?? "") ?? [];
  if (!operation || !["PUT", "POST"].includes(request.method ?? "")) return refuse(404, "unsupported path");
  try {
    const { plaintext, ciphertext } = JSON.parse(await readText(request));
    const data: Record<string, string> =
      operation === "encrypt"
        ? { ciphertext: encrypt(key, Buffer.from(plaintext, "base64")) }
        : { plaintext: decrypt(key, ciphertext).toString("base64") };
    return { status: 200, body: { data } };
  } catch (error) {
    return refuse(400, messageOf(error));
  }
}

/**
 * Returns a function that encrypts secrets in a stack file like the engine, which needs a process for each of them.
 * Source: github.com/pulumi/pulumi, sdk/go/common/resource/config/crypt.go.
 * @param folder of the lab
 * @param encryptedKey data key in the stack file
 */
export function stackEncrypter(folder: string, encryptedKey: string): (secret: string) => string {
  return encrypterWith(dataKeyOf(keyIn(join(folder, "vault.key")), encryptedKey));
}

/** Like {@link stackEncrypter}, for a key that is already decrypted or derived. */
export function encrypterWith(dataKey: Buffer): (secret: string) => string {
  return (secret) => ["v1", ...seal(dataKey, Buffer.from(secret)).map((part) => part.toString("base64"))].join(":");
}

/** Returns the key that encrypts the secrets of a stack. */
export function dataKeyOf(key: Buffer, encryptedKey: string): Buffer {
  return decrypt(key, Buffer.from(encryptedKey, "base64").toString());
}

function encrypt(key: Buffer, plaintext: Buffer): string {
  return prefix + Buffer.concat(seal(key, plaintext)).toString("base64");
}

/** Returns the nonce, and the encrypted text with its tag. */
function seal(key: Buffer, plaintext: Buffer): Buffer[] {
  const nonce = randomBytes(nonceBytes);
  const cipher = createCipheriv("aes-256-gcm", key, nonce);
  return [nonce, Buffer.concat([cipher.update(plaintext), cipher.final(), cipher.getAuthTag()])];
}

/** @throws Error if the text was not encrypted with this key */
function decrypt(key: Buffer, ciphertext: string): Buffer {
  const sealed = Buffer.from(ciphertext.slice(prefix.length), "base64");
  if (!ciphertext.startsWith(prefix) || sealed.length < nonceBytes + tagBytes) throw new Error("invalid ciphertext");
  const decipher = createDecipheriv("aes-256-gcm", key, sealed.subarray(0, nonceBytes));
  decipher.setAuthTag(sealed.subarray(-tagBytes));
  return Buffer.concat([decipher.update(sealed.subarray(nonceBytes, -tagBytes)), decipher.final()]);
}

function same(given: string, wanted: string): boolean {
  const [one, other] = [Buffer.from(given), Buffer.from(wanted)];
  return one.length === other.length && timingSafeEqual(one, other);
}

/** Returns the key in a file, and creates the file if necessary. */
function keyIn(file: string): Buffer {
  if (!existsSync(file)) {
    writeFileSync(file, randomBytes(keyBytes).toString("base64url"), { mode: 0o600 });
    chmodSync(file, 0o600);
  }
  return Buffer.from(readFileSync(file, "utf8"), "base64url");
}
