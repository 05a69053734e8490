/** Bare-metal machines. They exist already, and nothing deletes them. */
import type { OwnMachines } from "./infrastructure.ts";
import { knownLinkNames, linkName } from "./nodes/metal-link.ts";

export const metal: OwnMachines = {
  describe: ({ metal }) => ({
    installDisk: metal?.installDisk ?? "/dev/sda",
    networkInterface: (metal && linkName(metal)) ?? "eth0",
    linkNames: metal ? knownLinkNames(metal) : [],
    labels: {},
  }),
};
