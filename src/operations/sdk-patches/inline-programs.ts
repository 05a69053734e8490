/**
 * Installs two patches for inline programs, which Pulumi's Automation API runs in this process. `language-server.ts`
 * fails a program that has lost its engine, which would otherwise delete resources. `rejections.ts` keeps one stack's
 * error from failing the others. The SDK has no options for either, so both apply to the whole process.
 * Delete this file when the SDK has fixed both problems, together with those two files.
 */
import { watchPrograms } from "./language-server.ts";
import { separateRejections } from "./rejections.ts";
import { checkSdk } from "./supported-sdk.ts";

/** Must be called before the first inline program runs. @throws pulumi.RunError if the SDK is not supported */
export function guardInlinePrograms(): void {
  checkSdk(true);
  separateRejections();
  watchPrograms();
}
