import type { Doctor } from "../../../../cli/doctor/doctor.ts";
import { withDeployedPools } from "./deployed-pools.ts";
import { checkLateStorage } from "./late-storage.ts";
import { machinesOf } from "./place.ts";
import { ownPrivileges, tokenUses } from "./privileges.ts";

export default {
  amend: (planned, read) => withDeployedPools(planned, async (stack) => (await read(stack))?.downstreamAccess),
  otherVms: machinesOf,
  privileges: ownPrivileges,
  podTokens: tokenUses,
  checkStorages: checkLateStorage,
  // Imported on demand, because `tokens` and `secrets` also load this file.
  checkClusters: async (planned, checks) => (await import("./platform.ts")).checkPlatform(planned, checks),
} satisfies Doctor;
