/** The part of `npm run docs` that needs the commands, which `tools` must not import. */
import { writeFileSync } from "node:fs";
import { commandsPage } from "./commands-page.ts";

writeFileSync(new URL("../../docs/reference/commands.md", import.meta.url), await commandsPage());
