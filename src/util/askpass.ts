/** Passes the questions of Git and OpenSSH to the user, because neither can use the terminal during a run. */
import { once } from "node:events";
import { chmod } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { withPrivateFolder } from "./private-folder.ts";

/**
 * Returns what the user has typed. An empty answer declines.
 * @param ended aborts when Git no longer waits for the answer, as after its timeout
 */
export type Ask = (question: string, isSecret: boolean, ended: AbortSignal) => Promise<string>;

/**
 * The askpass script. It sends the question to this process through a socket, and prints the answer. It exits early
 * with `SSH_ASKPASS_PROMPT=none`, with which OpenSSH only shows a notice.
 */
const program = `#!/bin/sh
[ "$SSH_ASKPASS_PROMPT" = none ] && exit
NODE_OPTIONS= exec "$ORRERY_NODE_PROGRAM" -e '
  const socket = require("node:net").connect(process.argv[1]).end(process.argv[2]);
  process.exitCode = 1;
  socket.on("data", () => (process.exitCode = 0)).pipe(process.stdout);
' -- "$0.socket" "$1"
`;

/** Keeps the answers in memory, so that all calls and all clusters of a run ask each question once. */
export class Askpass {
  private readonly ask: Ask;
  private readonly answers = new Map<string, Promise<string>>();
  /** Passwords and passphrases that the user has typed. */
  readonly secrets: string[] = [];

  constructor(ask: Ask) {
    this.ask = ask;
  }

  /**
   * Runs one call of Git with variables that send its questions here. A user's `GIT_ASKPASS` or `core.askPass` wins.
   */
  serve<T>(call: (variables: NodeJS.ProcessEnv) => Promise<T>): Promise<T> {
    const { SSH_ASKPASS, SSH_ASKPASS_REQUIRE, DISPLAY, WAYLAND_DISPLAY } = process.env;
    if (SSH_ASKPASS && (SSH_ASKPASS_REQUIRE === "force" || DISPLAY || WAYLAND_DISPLAY)) return call({});
    return withPrivateFolder(async ({ write }, folder) => {
      const file = await write("ask", program);
      await chmod(file, 0o700);
      const given = new Set<Promise<string>>();
      const ended = new AbortController();
      const server = createServer({ allowHalfOpen: true }, (socket) => {
        const parts: Buffer[] = [];
        socket.on("error", () => socket.destroy());
        socket.on("data", (part: Buffer) => parts.push(part));
        socket.on("end", async () =>
          socket.end(await this.answer(Buffer.concat(parts).toString(), given, ended.signal)),
        );
      });
      await once(server.listen(join(folder, "ask.socket")), "listening");
      const variables = { SSH_ASKPASS: file, SSH_ASKPASS_REQUIRE: "force", ORRERY_NODE_PROGRAM: process.execPath };
      return call(variables).finally(() => {
        ended.abort();
        server.close();
      });
    });
  }

  /** @param given the answers that this call has received. If Git repeats a question, the answer was wrong */
  private async answer(question: string, given: Set<Promise<string>>, ended: AbortSignal): Promise<string> {
    const isSecret = !/^Username for |\(yes\/no|^Please type 'yes'/.test(question);
    const known = this.answers.get(question);
    const answer = known && !given.has(known) ? known : this.ask(question, isSecret, ended).catch(() => "");
    this.answers.set(question, answer);
    given.add(answer);
    if (isSecret) this.secrets.push(await answer);
    return answer;
  }
}
