/** Writes the generated pages and the JSON schema of stack files: `npm run docs`. */
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { addonsPage } from "./addons-page.ts";
import { conditionsPage } from "./conditions-page.ts";
import { configurationPage } from "./configuration-page.ts";
import { guardsPage } from "./guards-page.ts";
import { stackSchema, stackSchemaFile } from "./stack-schema.ts";

const root = resolve(import.meta.dirname, "../..");
writeFileSync(join(root, "docs/configuration.md"), configurationPage(root));
writeFileSync(join(root, "docs/add-ons.md"), addonsPage(root));
writeFileSync(join(root, "docs/conditions.md"), conditionsPage());
writeFileSync(join(root, "docs/guards.md"), guardsPage());
writeFileSync(join(root, stackSchemaFile), stackSchema(root));
