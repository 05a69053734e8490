import { requireWithin } from "../../../../src/util/wait.ts";
import { describeDriver } from "./driver.ts";

/** Like {@link requireWithin}, but waits longer for the nodes of a slow driver. */
export async function within(seconds: number, work: Parameters<typeof requireWithin>[1]): Promise<void> {
  return requireWithin(seconds * (await describeDriver()).slowdown, work);
}
