/** Writes the generated pages, the JSON schema of stack files and the types of their settings: `npm run docs`. */
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { catalogue } from "../../src/catalogue/index.ts";
import { addonsPage } from "./addons-page.ts";
import { alertsPage } from "./alerts-page.ts";
import { apiPage } from "./api-page.ts";
import { configurationPage } from "./configuration-page.ts";
import { withGuardTables } from "./guards-page.ts";
import { settingsTypes, settingsTypesFile } from "./settings-types.ts";
import { stackSchema, stackSchemaFile } from "./stack-schema.ts";
import { withTestLevels } from "./test-levels.ts";

const root = resolve(import.meta.dirname, "../..");
writeFileSync(join(root, "docs/reference/configuration.md"), configurationPage(root));
writeFileSync(join(root, "docs/reference/add-ons.md"), addonsPage(root));
writeFileSync(join(root, "docs/reference/alerts.md"), alertsPage());
writeFileSync(join(root, "docs/reference/api.md"), apiPage(root));
const schema = stackSchema(root);
writeFileSync(join(root, stackSchemaFile), schema);
writeFileSync(join(root, settingsTypesFile), settingsTypes(schema));
const guards = join(root, "docs/reference/guards.md");
writeFileSync(guards, withGuardTables(readFileSync(guards, "utf8")));
const tested = join(root, "docs/reference/tested.md");
writeFileSync(tested, withTestLevels(readFileSync(tested, "utf8"), catalogue()));
