import type { Checks } from "../../../program/guards/feature-checks.ts";
import { routerAsnWarnings } from "../plan/router-asn.ts";

export default {
  warnings: ({ config, facts }) => routerAsnWarnings(config, facts.nodes),
} satisfies Checks;
