import type { Network } from "../../../components/network.ts";
import type { PlatformAddons } from "../../../components/platform-addons.ts";
import type { TalosCluster } from "../../../components/talos-cluster.ts";
import type { TalosImage } from "../../../components/talos-image.ts";
import type { Canaries } from "../../model/canaries.ts";
import type { Outputs } from "../options.ts";

export interface Components {
  image: TalosImage;
  network: Network;
  talos: TalosCluster;
  platform: PlatformAddons;
}

export interface Composed extends Components {
  canaries?: Canaries;
  /** Result of the function `compose`. */
  outputs: Outputs;
}
