import type { ClusterAccess } from "../../../cli/context/cluster-access.ts";
import { withGivenKey } from "./recovery-file/destination.ts";

export default {
  amendStore: (store, shared, config) => withGivenKey(store, shared?.backup, config),
} satisfies ClusterAccess;
