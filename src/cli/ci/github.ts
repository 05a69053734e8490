/** Outputs, the job summary and pull request comments on GitHub Actions. */
import { appendFileSync, readFileSync } from "node:fs";
import { reasonOf } from "../../setup/network/retry.ts";
import { useSystemNetwork } from "../../setup/network/system-network.ts";

/** Ends a step. GitHub shows the message on the page of the run. */
export class StepError extends Error {}

interface Comment {
  id: number;
  body?: string;
  user: { login: string } | null;
}

const pageSize = 100;
const requestSeconds = 60;

export function setOutput(name: string, value: string[]): void {
  appendFileSync(variable("GITHUB_OUTPUT"), `${name}=${JSON.stringify(value)}\n`);
}

export function addSummary(markdown: string): void {
  const file = process.env.GITHUB_STEP_SUMMARY;
  if (file) appendFileSync(file, markdown);
}

/**
 * Creates the workflow's comment on the pull request, or updates it. The comment includes its commit, because it stays if a
 * later job fails before Orrery is installed.
 * @param name distinguishes the comments of the sites in a repository
 */
export async function postComment(name: string, markdown: string): Promise<void> {
  const { number, head } = JSON.parse(readFileSync(variable("GITHUB_EVENT_PATH"), "utf8")).pull_request;
  const marker = `<!-- ${name} -->`;
  const body = `${marker}\n${markdown.trimEnd()}\n\nCommit: ${head.sha}\n`;
  const own = await findComment(number, marker);
  if (own) await request("PATCH", `issues/comments/${own.id}`, { body });
  else await request("POST", `issues/${number}/comments`, { body });
}

async function findComment(number: number, marker: string): Promise<Comment | undefined> {
  for (let page = 1; ; page++) {
    const comments = await request<Comment[]>("GET", `issues/${number}/comments?per_page=${pageSize}&page=${page}`);
    const own = comments.find(({ user, body }) => user?.login === "github-actions[bot]" && body?.startsWith(marker));
    if (own || comments.length < pageSize) return own;
  }
}

async function request<T>(method: string, path: string, body?: object): Promise<T> {
  const url = `${variable("GITHUB_API_URL")}/repos/${variable("GITHUB_REPOSITORY")}/${path}`;
  const headers = {
    accept: "application/vnd.github+json",
    authorization: `Bearer ${variable("GITHUB_TOKEN")}`,
    "content-type": "application/json",
  };
  try {
    useSystemNetwork(url);
    const signal = AbortSignal.timeout(requestSeconds * 1000);
    const response = await fetch(url, { method, headers, body: body && JSON.stringify(body), signal });
    if (response.ok) return (await response.json()) as T;
    throw new Error(`HTTP ${response.status}: ${(await response.text()).slice(0, 200)}`);
  } catch (error) {
    throw new StepError(`cannot post the preview as a comment: ${method} ${url}: ${reasonOf(error)}`);
  }
}

/** @throws StepError if the variable is empty */
export function variable(name: string): string {
  const value = process.env[name];
  if (!value) throw new StepError(`${name} is not set; this step only runs in a job of GitHub Actions`);
  return value;
}
