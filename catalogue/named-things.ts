/** @deprecated Import from `common-needs.ts`. */
export {
  authorityNeed,
  classProblems as secondDefaults,
  issuerNeed,
  storageClass,
  storageNeed,
} from "./common-needs.ts";
