import type { DeployedDownstream } from "../../../model/facts.ts";
import { recordOutputsIn } from "../../../program/read/addon-records.ts";
import type { Reading } from "../../../program/read/reading.ts";
import type { Importing } from "../../import/operations/importing.ts";
import { deployedAccess } from "../infrastructure/cluster-api-access.compat.ts";
import type { DeployedAccess } from "../infrastructure/cluster-api-access.ts";
import { deployedDownstream } from "../resources/deployed.ts";

declare module "../../../model/facts.ts" {
  interface Deployed {
    /** Defaults that the downstream clusters on Proxmox VE were created without, with any delivery. @default none */
    downstreamAccess?: DeployedAccess;
  }
}

export default {
  deployed(resources, stack) {
    const objects = [...resources].map(({ outputs }) => outputs);
    const [found, { downstreamRecords }] = [deployedDownstream(objects), recordOutputsIn(resources)];
    const withRecord = ([name, each]: [string, DeployedDownstream]): [string, DeployedDownstream] => [
      name,
      { ...each, ...(downstreamRecords?.[name] as Partial<DeployedDownstream>) },
    ];
    return {
      downstream: found.size > 0 ? new Map([...found].map(withRecord)) : undefined,
      downstreamAccess: deployedAccess(objects, stack),
    };
  },
  async staging(staging, changed) {
    const { downstreamAddons, observeDownstream } = await import("./observe-staging.ts");
    await observeDownstream(staging, (cluster) => downstreamAddons(staging.deployed, cluster, changed));
  },
  remaining: async (request) => (await import("./pending-settings.ts")).readDownstreamRemaining(request),
  records: async (plan, cluster) => (await import("./former-records.ts")).readFormerRecords(plan, cluster),
} satisfies Reading & Importing;
