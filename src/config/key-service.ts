import { stackFileName } from "./load.ts";
import { ConfigError } from "./problems.ts";
import { stackContent } from "./stack-yaml.ts";

/**
 * Returns the URL scheme of the KMS that encrypts a stack's secrets, such as `awskms`; undefined for a passphrase and
 * for Pulumi Cloud.
 * @param text of the stack file
 * @throws ConfigError if the file is not valid YAML, because it is then unknown whether it names a KMS
 */
export function keyServiceOf(stack: string, text: string): string | undefined {
  try {
    return /^(\w+):\/\//.exec(stackContent(text)?.secretsprovider ?? "")?.[1];
  } catch (error) {
    throw new ConfigError([{ file: stackFileName(stack), path: "", message: (error as Error).message }]);
  }
}
