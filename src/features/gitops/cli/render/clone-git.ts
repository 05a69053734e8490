/** Calls Git in a temporary clone with the credentials of a route, and keeps them out of its errors. */
import type { Askpass } from "../../../../util/askpass.ts";
import { configOptions, configVariables, gitInClone } from "../../../../util/git.ts";
import type { ToolResult } from "../../../../util/run-tool.ts";
import type { Route } from "./routes.ts";

/**
 * Returns the output of a command.
 * @throws Error with Git's reason, in one line
 */
export async function callGit(
  folder: string,
  args: string[],
  route: Partial<Route> = {},
  { askpass, signal }: { askpass?: Askpass; signal?: AbortSignal } = {},
): Promise<string> {
  const { site, tokenVariable, isLocal } = route;
  // The token stays out of arguments and files.
  const helper = `!f() { echo username=x-access-token; echo "password=$${tokenVariable}"; }; f`;
  const login = tokenVariable ? configOptions("credential.helper=", `credential.helper=${helper}`) : [];
  const asker = route.asks ? askpass : undefined;
  const call = (variables: NodeJS.ProcessEnv): Promise<ToolResult> =>
    gitInClone(folder, [...login, ...args], {
      cwd: site?.top,
      signal,
      env: {
        ...(site && configVariables(site.settings)),
        ...(isLocal && { GIT_ALLOW_PROTOCOL: "file" }),
        ...variables,
      },
      // A user needs time to type.
      timeoutSeconds: args[0] === "ls-remote" && !asker ? 30 : 300,
    });
  const { code, stdout, stderr } = await (asker ? asker.serve(call) : call({}));
  if (code === 0) return stdout.trim();
  const secrets = [...secretsOf(route), ...(askpass?.secrets ?? [])];
  const hidden = secrets
    // If a short value were hidden inside a well-known word, readers could guess it from the gap.
    .filter(({ length }) => length >= 8)
    .reduce((text, secret) => text.replaceAll(secret, "[secret]"), withoutLogins(stderr));
  throw new Error(hidden.replace(/\s+/g, " ").trim());
}

/** Removes user names and passwords from the URLs in a text. A token can be either. */
export function withoutLogins(text: string): string {
  return text.replace(/\/\/[^/\s]*@/g, "//");
}

/** Returns what a server, a hook or Git's trace could repeat. */
function secretsOf({ url = "", site, tokenVariable }: Partial<Route>): string[] {
  const headers = site?.settings.filter(({ key }) => key.endsWith(".extraheader")) ?? [];
  return [
    (tokenVariable && process.env[tokenVariable]) ?? "",
    /^https?:\/\/(?:[^/:]*:)?([^/]*)@/.exec(url)?.[1] ?? "",
    ...headers.map(({ value }) => value.replace(/^.*[\s:]/, "")),
  ];
}
