/** The places of PowerDNS' files in Debian's unpacked packages. */
import { globSync } from "node:fs";
import { join } from "node:path";
import { debianRoot } from "../../../../tools/test-tools.ts";

const root = debianRoot("debian-servers");

export const schemaFile = join(root, "usr/share/pdns-backend-pgsql/schema/schema.pgsql.sql");

/** Lines for pdns.conf. */
export const debianSettings = ["include-dir=", `module-dir=${globSync(join(root, "usr/lib/*/pdns"))[0]}`];
