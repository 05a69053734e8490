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
  // A question is drawn again after each key, in the same line.
  let answeredLine = 0;
  child.stdout.setEncoding("utf8").on("data", (chunk: string) => {
    const text = stripVTControlCharacters(chunk).replaceAll("\r", "");
    screen += text;
    if (process.env.ORRERY_TEST_LOGS?.includes("orrery")) process.stderr.write(text);
    const last = screen.slice(screen.lastIndexOf("\n") + 1);
    const isNew = screen.split("\n").length > answeredLine;
    const question = /^\? (.*[\])]:)( \[input is masked\])?$/.exec(last)?.[1];
    if (answer && text.includes("Do you want to perform") && answeredLine === 0) {
      // Pulumi's menu selects the entry that matches the typed text.
      answeredLine = screen.split("\n").length;
      child.stdin.write(`${answer(text)}\r`);
    } else if (answer && question && isNew) {
      answeredLine = screen.split("\n").length;
      child.stdin.write(`${answer(`${question} `)}\r`);
    } else if (answer && text !== "" && /^(Continue\?|Username for|Password for|Enter passphrase).*: $/.test(last))
      child.stdin.write(`${answer(last)}\r`);
  });
  const [code] = await once(child, "close");
  return { code, screen };
}
