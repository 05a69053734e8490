import { spawn } from "node:child_process";
import { once } from "node:events";
import { stripVTControlCharacters } from "node:util";

/**
 * Runs a line of the shell in a terminal, with `script` of util-linux. Returns its exit code and what the user has seen.
 * @param answer returns the line to type for a question
 */
export async function inTerminal(
  line: string,
  options: { cwd: string; env: NodeJS.ProcessEnv },
  answer?: (question: string) => string,
): Promise<{ code: number; screen: string }> {
  const child = spawn("script", ["-qec", `stty cols 200 rows 50; ${line}`, "/dev/null"], options);
  let screen = "";
  child.stdout.setEncoding("utf8").on("data", (chunk: string) => {
    const text = stripVTControlCharacters(chunk).replaceAll("\r", "");
    screen += text;
    if (process.env.ORRERY_TEST_LOGS?.includes("fleet")) process.stderr.write(text);
    const last = screen.slice(screen.lastIndexOf("\n") + 1);
    if (answer && text !== "" && /[\])]: $/.test(last)) child.stdin.write(`${answer(last)}\r`);
  });
  const [code] = await once(child, "close");
  return { code, screen };
}
