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
