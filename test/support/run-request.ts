import type { RunRequest, Verb } from "../../src/cli/command-line/arguments.ts";
import destroy from "../../src/cli/commands/destroy.ts";
import preview from "../../src/cli/commands/preview.ts";
import status from "../../src/cli/commands/status.ts";
import up from "../../src/cli/commands/up.ts";
import { parseCall } from "../../src/cli/dispatch/parser.ts";
import { stackRequest } from "../../src/cli/run/stack-options.ts";

/** Returns the request of a command line that begins with `up`, `preview`, `destroy` or `status`. */
export function requestOf([name, ...words]: string[]): RunRequest {
  const verb = name as Verb;
  const call = parseCall(verb, { up, preview, destroy, status }[verb], words);
  return stackRequest(verb, call as unknown as Parameters<typeof stackRequest>[1]);
}
