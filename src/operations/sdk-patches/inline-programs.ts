/**
 * Installs the patches for inline programs. The Automation API has no public options for the server that runs inline
 * programs, so its patches are applied to the whole process.
 * Delete this file together with language-server.ts and rejections.ts.
 */
import { watchPrograms } from "./language-server.ts";
import { separateRejections } from "./rejections.ts";
import { checkSdk } from "./supported-sdk.ts";

/**
 * Prepares the Automation API for programs that run in this process.
 * @throws pulumi.RunError if the SDK is not supported
 */
export function guardInlinePrograms(): void {
  checkSdk(true);
  separateRejections();
  watchPrograms();
}
