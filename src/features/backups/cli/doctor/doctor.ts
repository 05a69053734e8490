import type { Doctor } from "../../../../cli/doctor/doctor.ts";

// The checks are imported on demand, because `tokens` and `secrets` also load this file.
export default {
  checkSecrets: async (planned, access) => (await import("./bucket-keys.ts")).checkBucketKeys(planned, access),
  checkDeployed: async (request) => (await import("./recovery-file.ts")).checkRecoveryFile(request),
} satisfies Doctor;
