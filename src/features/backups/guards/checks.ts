import type { Checks } from "../../../program/guards/feature-checks.ts";
import { bucketEndpointWarnings } from "./bucket-endpoint.ts";
import { bucketRegionWarnings } from "./bucket-region.ts";

export default {
  warnings: ({ config }) => [...bucketRegionWarnings(config), ...bucketEndpointWarnings(config)],
} satisfies Checks;
