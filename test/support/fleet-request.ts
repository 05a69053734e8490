import type { FleetRequest, Verb } from "../../fleet/command-line/arguments.ts";
import destroy from "../../fleet/commands/destroy.ts";
import preview from "../../fleet/commands/preview.ts";
import status from "../../fleet/commands/status.ts";
import up from "../../fleet/commands/up.ts";
import { parseCall } from "../../fleet/dispatch/parser.ts";
import { fleetRequest } from "../../fleet/run/stack-options.ts";

/** Returns the request of a command line that begins with `up`, `preview`, `destroy` or `status`. */
export function requestOf([name, ...words]: string[]): FleetRequest {
  const verb = name as Verb;
  const call = parseCall(verb, { up, preview, destroy, status }[verb], words);
  return fleetRequest(verb, call as unknown as Parameters<typeof fleetRequest>[1]);
}
