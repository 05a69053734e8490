/**
 * Finds values under `secure:` that Pulumi cannot have encrypted. A passphrase and a key service write
 * `v1:<nonce>:<text>`, and Pulumi Cloud writes base64.
 * Source: github.com/pulumi/pulumi, v3.281.0: sdk/go/common/resource/config/{crypt,object}.go, and
 * pkg/secrets/{passphrase,cloud,service}/manager.go.
 */
import { namespace } from "./check-value.ts";
import { orrery } from "./command-name.ts";
import { isObject } from "./is-object.ts";
import { stackFileName } from "./load.ts";
import { joinPath, type Problem, pathOf } from "./problems.ts";
import { withoutNamedSecret } from "./secret-text.ts";
import { stackContent } from "./stack-yaml.ts";

const base64 = /^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;
/** Length of an authentication tag in base64. Many passwords are valid base64, but shorter. */
const shortestCiphertext = 24;
/** Also matches later versions of the format. */
const versioned = /^v\d+(:[A-Za-z0-9+/]+=*){2,}$/;

/** Reports each unencrypted value under `secure:`, without quoting it. @param text of the stack file */
export function unencryptedSecrets(stack: string, text: string): Problem[] {
  const { config, encryptionsalt, secretsprovider } = stackContent(text) ?? {};
  const hasOwnKey = Boolean(encryptionsalt) || !["", "default", "passphrase"].includes(secretsprovider ?? "");
  const isEncrypted = (value: string) =>
    versioned.test(value) || (!hasOwnKey && value.length >= shortestCiphertext && base64.test(value));
  return Object.entries(isObject(config) ? config : {}).flatMap(([written, value]) => {
    const key = withoutNamedSecret(written);
    // Pulumi reads `secure: 443` as an ordinary object, which another program can expect.
    const isPlain = ({ path, secure }: Marked) =>
      typeof secure === "string"
        ? !isEncrypted(secure.replace(/[\r\n]/g, ""))
        : typeof secure !== "boolean" && path.length === 0 && key.startsWith(`${namespace}:`);
    return markedIn(value, [])
      .filter(isPlain)
      .map(({ path }) => {
        const place = joinPath(key, pathOf(path));
        const target = path.length > 0 ? `--path '${place}'` : key;
        // The hint has no `--lab`, because the command would then only set the secret for the simulated lab.
        const command = `${orrery("exec", { lab: false })} pulumi config set --secret ${target} --stack ${stack}`;
        return {
          file: stackFileName(stack),
          path: place,
          message: "has a value under `secure:` that Pulumi has not encrypted",
          hint: `remove it, revoke it if it has reached Git, and set it with ${command}`,
        };
      });
  });
}

interface Marked {
  path: PropertyKey[];
  secure: unknown;
}

function markedIn(value: unknown, path: PropertyKey[]): Marked[] {
  if (Array.isArray(value)) return value.flatMap((entry, index) => markedIn(entry, [...path, index]));
  if (!isObject(value)) return [];
  if (Object.keys(value).join() === "secure") return [{ path, secure: value.secure }];
  return Object.entries(value).flatMap(([key, entry]) => markedIn(entry, [...path, key]));
}
