/** Settings and checks that add-ons share for single sign-on with OpenID Connect. */
import { z } from "zod";
import { describe, type Problem } from "../config/problems.ts";
import type { ClusterFacts, ExpectedSecret } from "../model/facts.ts";

/** A name that the OIDC issuer defines, such as a group or a claim. Line breaks would start another setting. */
export const issuerName = z.string().regex(/^\P{Cc}+$/u, "one line of text");

/** Common OpenID Connect settings of web interfaces; add-ons extend them. */
export const loginSettings = z.strictObject({
  /** Issuer of the tokens, for example Zitadel's URL. @default the API server's issuer, `machine.oidc.issuerUrl` */
  issuer: z.url({ protocol: /^https$/ }).optional(),
  /** Client ID at the issuer; the client secret is a secret of the stack. Until the client exists, use an ID that begins with `pending-`. */
  clientId: z
    .string()
    .regex(/^[^\s\p{Cc}"'`#;$\\{}]+$/u, "a client ID without spaces, quotes, braces and the characters # ; $ \\"),
  /** Claim with the groups. @default groups */
  groupsClaim: issuerName.default("groups"),
});
type LoginSettings = z.output<typeof loginSettings>;

/** The value of `readerGroup` that stands for all accounts at the issuer. */
export const everyAccount = "*";

export const isPendingClient = (clientId: string): boolean => clientId.startsWith("pending-");

/**
 * Gives the client's Secret a generated placeholder while the client ID begins with `pending-`, because such a client
 * does not exist yet.
 */
export function secretOfClient(secret: ExpectedSecret, { clientId }: LoginSettings): ExpectedSecret {
  return isPendingClient(clientId) ? { ...secret, random: "placeholder" } : secret;
}

/** Returns the issuer without a slash at its end, so that a path can follow. */
export function issuerOf({ oidcIssuer = "" }: ClusterFacts, { issuer }: LoginSettings): string {
  return (issuer ?? oidcIssuer).replace(/\/$/, "");
}

/** Matches the issuer URLs of Authentik, Auth0 and Entra ID, whose trailing slash is part of the issuer. */
const endsWithSlash = /\/application\/o\/[^/]+\/$|\.auth0\.com\/$|^https:\/\/sts\.windows\.net\//;

/**
 * Returns the issuer for a client that compares it with the text in each token. Working stack files can have an extra
 * trailing slash, so the slash is only kept if it is known to be part of the issuer. That includes the API server's
 * issuer, which must be exact too.
 */
export function exactIssuerOf(facts: ClusterFacts, login: LoginSettings & { exactIssuer?: boolean }): string {
  const { issuer = facts.oidcIssuer ?? "", exactIssuer } = login;
  const isExact = exactIssuer ?? (issuer === facts.oidcIssuer || endsWithSlash.test(issuer));
  return isExact ? issuer : issuerOf(facts, login);
}

export function removedSlashWarnings(facts: ClusterFacts, login: Parameters<typeof exactIssuerOf>[1]): string[] {
  const { issuer, exactIssuer } = login;
  if (!issuer || exactIssuer === false || exactIssuerOf(facts, login) === issuer) return [];
  const hint = "remove it, or set login.exactIssuer to true if the tokens have it";
  return [describe({ path: "settings.login.issuer", value: issuer, message: "is used without its last slash", hint })];
}

export function issuerProblems(facts: ClusterFacts, { issuer }: LoginSettings): Problem[] {
  if (issuer ?? facts.oidcIssuer) return [];
  return [
    { path: "login.issuer", message: "is needed, because the API server has no issuer", hint: "or set machine.oidc" },
  ];
}

/** Path that clients append to the URL of an issuer. */
export const discoveryPath = /\/\.well-known\/openid-configuration\/?$/;
