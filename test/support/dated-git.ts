import { execFileSync } from "node:child_process";

let seconds = Date.UTC(2026, 0, 1) / 1000;

/** Runs Git in a folder, without the developer's settings. Each call is a minute later than the one before. */
export function git(folder: string, line: string, ...paths: string[]): string {
  seconds += 60;
  const date = `${seconds} +0000`;
  const env = { PATH: process.env.PATH, GIT_AUTHOR_DATE: date, GIT_COMMITTER_DATE: date };
  const args = ["-c", "user.name=Test", "-c", "user.email=test@example.net", ...line.split(" "), ...paths];
  return execFileSync("git", args, { cwd: folder, env, encoding: "utf8", stdio: "pipe" }).trim();
}
