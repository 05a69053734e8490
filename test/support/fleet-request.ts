import type { FleetRequest, Verb } from "../../fleet/command-line/arguments.ts";
import { parseCall } from "../../fleet/command-line/parser.ts";
import { fleetRequest } from "../../fleet/command-line/stack-options.ts";
import destroy from "../../fleet/commands/destroy.ts";
import preview from "../../fleet/commands/preview.ts";
import status from "../../fleet/commands/status.ts";
import up from "../../fleet/commands/up.ts";

/** Returns the request of a command line that begins with `up`, `preview`, `destroy` or `status`. */
export function requestOf([name, ...words]: string[]): FleetRequest {
  const verb = name as Verb;
  const call = parseCall(verb, { up, preview, destroy, status }[verb], words);
  return fleetRequest(verb, call as Parameters<typeof fleetRequest>[1]);
}
