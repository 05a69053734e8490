import { z } from "zod";
import { dnsLabel } from "./values.ts";

/** These names become part of SQL statements and URLs. */
const identifier = z.string().regex(/^\w[\w-]{0,62}$/, 'a name of letters, digits, "_" and "-"');

/** A PostgreSQL database whose users OpenBAO creates. */
export const databaseAccess = z.strictObject({
  /** Name or IPv4 address of the server, as OpenBAO reaches it. */
  host: z.string().regex(/^[a-z0-9][a-z0-9.-]*$/, "a DNS name or an IPv4 address, without a port"),
  /** Port of the server. @default 5432 */
  port: z.number().int().min(1).max(65_535).default(5432),
  /** TLS between OpenBAO and the server. `require` does not verify the certificate. @default require */
  sslMode: z.enum(["disable", "require", "verify-full"]).default("require"),
  /** Name of the database in PostgreSQL. @default app */
  database: identifier.default("app"),
  /** Existing PostgreSQL role whose privileges the pods get on the whole server, so use one for each database. @default app */
  role: identifier.default("app"),
  /** Namespaces of the downstream cluster whose pods get passwords. Removing one drops its users, and keeps their tables. */
  namespaces: z.array(dnsLabel).min(1),
  /** User with which OpenBAO creates and deletes users. @default postgres */
  adminUser: identifier.default("postgres"),
  /** Secret with the key `password` of that user, as `namespace/name`. */
  adminSecret: z.string().regex(/^[a-z0-9-]+\/[a-z0-9.-]+$/, "a Secret as namespace/name"),
  /** Cluster that has this Secret. @default management */
  adminSecretIn: z.enum(["management", "downstream"]).default("management"),
});

export type DatabaseAccess = z.output<typeof databaseAccess>;
