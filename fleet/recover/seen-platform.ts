import { messageOf } from "../../facts/message.ts";
import { stateOf } from "../../operations/picture/platform/causes.ts";
import { unknownPlatform } from "../../operations/picture/platform/read.ts";
import type { PlatformHealth } from "../../operations/picture/platform/types.ts";
import { plainDisplay } from "../progress/display.ts";
import { runFleet } from "../run/run.ts";
import { causesOf } from "../summary/platform-text.ts";
import type { Session } from "./session.ts";

/** Reads what runs in a cluster at the end of its recovery. The causes include those of its downstream clusters. */
export async function seenPlatform({ request, terminal }: Session, cluster: string): Promise<PlatformHealth> {
  try {
    const outcome = await runFleet(
      { ...request, verb: "status", stacks: [cluster], only: true, json: false, parallel: 1 },
      { ...terminal.options, display: () => plainDisplay(() => {}) },
    );
    const { summary, failure } = outcome?.stacks.find(({ stack }) => stack === cluster) ?? {};
    if (summary?.kind !== "cluster" || !summary.platform) throw new Error(failure?.causes[0]?.message ?? "no status");
    const causes = causesOf(summary);
    return { ...summary.platform, causes, state: stateOf(causes) };
  } catch (error) {
    return unknownPlatform({ addons: [] }, messageOf(error));
  }
}
