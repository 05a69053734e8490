import { z } from "zod";
import type { Problem } from "../config/problems.ts";
import type { ClusterFacts, ExpectedSecret } from "../facts/facts.ts";

/** A name of the issuer, such as a group. Line breaks would start another setting. */
export const issuerName = z.string().regex(/^\P{Cc}+$/u, "one line of text");

/** Common OpenID Connect settings of web interfaces; add-ons extend them. */
export const loginSettings = z.strictObject({
  /** Issuer exactly as its tokens name it, for example Zitadel's URL. @default the API server's issuer, `machine.oidc.issuerUrl` */
  issuer: z.url({ protocol: /^https$/ }).optional(),
  /** Client ID at the issuer; the client secret is a secret of the stack. Until the client exists, use an ID that begins with `pending-`. */
  clientId: z
    .string()
    .regex(/^[^\s\p{Cc}"'`#;$\\{}]+$/u, "a client ID without spaces, quotes, braces and the characters # ; $ \\"),
  /** Claim with the groups. @default groups */
  groupsClaim: issuerName.default("groups"),
});
export type LoginSettings = z.output<typeof loginSettings>;

/** A client that does not exist yet has no secret to ask for. */
export function secretOfClient(secret: ExpectedSecret, { clientId }: LoginSettings): ExpectedSecret {
  return clientId.startsWith("pending-") ? { ...secret, random: "placeholder" } : secret;
}

/** Clients compare it with the text in each token, so a slash at its end matters. */
export function issuerOf({ oidcIssuer = "" }: ClusterFacts, { issuer }: LoginSettings): string {
  return issuer ?? oidcIssuer;
}

export function issuerProblems(facts: ClusterFacts, { issuer }: LoginSettings): Problem[] {
  if (issuer ?? facts.oidcIssuer) return [];
  return [
    { path: "login.issuer", message: "is needed, because the API server has no issuer", hint: "or set machine.oidc" },
  ];
}

/** Path that clients append to the URL of an issuer. */
export const discoveryPath = /\/\.well-known\/openid-configuration\/?$/;
