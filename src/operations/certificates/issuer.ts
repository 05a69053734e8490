/** Reads the certificate authorities in a node's machine configuration. */
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import type { Api, Authority } from "./rotation-record.ts";

export interface Section {
  type?: string;
  ca?: Partial<Authority>;
  acceptedCAs?: { crt: string }[];
}

export const sections = { talos: "machine", kubernetes: "cluster" } as const;

/** Returns the certificate of the authority that issues the certificates of an API. */
export function issuerIn(configuration: string, api: Api): string | undefined {
  return (mainDocumentOf(configuration)[sections[api]] as Section | undefined)?.ca?.crt;
}
