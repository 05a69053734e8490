import type { LabSupport } from "../../../lab/lab-support.ts";
import { withAccess } from "../infrastructure/cluster-api-access.ts";
import { lastCopyScript } from "../resources/services/machines.ts";

export default {
  resourcePools({ downstream }, shared) {
    const { pool, templatePool } = (downstream && withAccess(downstream, shared).proxmox) ?? {};
    return [pool, templatePool].filter((name) => typeof name === "string");
  },
  scripts: { "last-copy.sh": lastCopyScript },
} satisfies LabSupport;
