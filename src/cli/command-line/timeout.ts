import { UsageError } from "./arguments.ts";

/** @throws UsageError if `--timeout` is not a number of seconds */
export function checkTimeout(timeout: string | undefined): void {
  if (timeout !== undefined && !/^[1-9]\d{0,4}$/.test(timeout)) {
    throw new UsageError(`--timeout must be a number of seconds from 1 to 99999, got "${timeout}"`);
  }
}
