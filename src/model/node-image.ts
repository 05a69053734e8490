/** Support for a single-board computer: boot loader, firmware and device trees. */
export interface Overlay {
  /** Board, such as `rpi_generic`. */
  name: string;
  /** `siderolabs/sbc-raspberrypi` */
  image: string;
  options?: Record<string, string>;
}

/** Content of the system that a node's installer writes. */
export interface NodeImage {
  /** Names of all extensions, sorted. */
  extensions: string[];
  /** Whether the system is signed for Secure Boot. @default false */
  secureBoot?: true;
  /** @default none */
  overlay?: Overlay;
  /** All additional kernel arguments, in order. @default those of the release */
  kernelArguments?: string[];
  /** Reference of the user's own installer, which contains the extensions. @default built from the release */
  installer?: string;
  /** Whether the node keeps extensions that cannot start on it, because it was installed with them. @default false */
  keepsExtensions?: true;
}
