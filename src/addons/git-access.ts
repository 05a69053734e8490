/** Checks the URL of the Git repository that Argo CD or Flux reads. */
import { type Problem, problemIf } from "../config/problems.ts";

export function usesSsh(url: string): boolean {
  return !url.startsWith("https://");
}

/**
 * Reports an SSH URL, for which Orrery cannot create the Secret.
 * @param keys the keys that Argo CD or Flux expects in that Secret
 */
export function sshProblems(engine: string, url: string, keys: string, existingSecrets: boolean): Problem[] {
  return problemIf(!existingSecrets && usesSsh(url), {
    path: "repository.url",
    value: url,
    message: `uses SSH, which needs a Secret with ${keys} instead of a token`,
    allowed: "a URL with https://",
    hint: `or create the Secret yourself and set addons.${engine}.existingSecrets to true`,
  });
}
