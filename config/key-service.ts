import { stackContent } from "./stack-yaml.ts";

/**
 * Returns the URL scheme of the KMS that encrypts a stack's secrets, such as `awskms`; undefined for a passphrase and for
 * Pulumi Cloud. @param text of the stack file. Other code reports its syntax errors
 */
export function keyServiceOf(text: string): string | undefined {
  try {
    return /^(\w+):\/\//.exec(stackContent(text)?.secretsprovider ?? "")?.[1];
  } catch {
    return undefined;
  }
}
