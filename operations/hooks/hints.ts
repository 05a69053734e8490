import { settingsPlace } from "../../config/command-name.ts";

export function hintsOfRun(): (message: string) => string {
  return (message) => message.replace("the stack file", settingsPlace());
}
