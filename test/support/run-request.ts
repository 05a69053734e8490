import type { RunRequest, Verb } from "../../cli/command-line/arguments.ts";
import destroy from "../../cli/commands/destroy.ts";
import preview from "../../cli/commands/preview.ts";
import status from "../../cli/commands/status.ts";
import up from "../../cli/commands/up.ts";
import { parseCall } from "../../cli/dispatch/parser.ts";
import { stackRequest } from "../../cli/run/stack-options.ts";

/** Returns the request of a command line that begins with `up`, `preview`, `destroy` or `status`. */
export function requestOf([name, ...words]: string[]): RunRequest {
  const verb = name as Verb;
  const call = parseCall(verb, { up, preview, destroy, status }[verb], words);
  return stackRequest(verb, call as unknown as Parameters<typeof stackRequest>[1]);
}
