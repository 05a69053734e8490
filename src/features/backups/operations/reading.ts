import type { Reading } from "../../../program/read/reading.ts";
import { earlierKeysIn } from "./earlier-keys.ts";

export default {
  deployed: (resources) => ({ firstTalos: earlierKeysIn(resources)?.firstTalos }),
} satisfies Reading;
