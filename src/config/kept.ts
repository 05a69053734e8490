/** Schema of `kept`: nodes of an imported cluster that keep their own configuration instead of getting Orrery's. */
import { z } from "zod";
import { imageReference, patch } from "./values.ts";

const keptNode = z.strictObject({
  /** Installer of the system that the node runs. @default the one that Orrery derives from the release */
  installer: z
    .strictObject({
      /** Image that stays in the node's configuration. */
      image: imageReference,
      /**
       * Installer that Orrery would have used at the time of the import. Once another Talos version or extension
       * changes Orrery's installer, the node gets the new one instead of `image`.
       */
      insteadOf: imageReference,
    })
    .optional(),
  /** The node's own values for settings that Orrery manages on other nodes, such as links and the host name. */
  patches: z.array(patch).optional(),
});

export const keptSchema = z.strictObject({
  /** Talos version whose generated configuration the patches start from. The state records it during the import. */
  format: z.string().regex(/^v1\.\d+(\.\d+(-[\w.]+)?)?$/, 'a version of Talos such as "v1.13.0"'),
  /** Nodes by name. Remove one to give it Orrery's settings. */
  nodes: z.record(z.string(), keptNode),
});

export type KeptNode = z.output<typeof keptNode>;
