/**
 * GitHub's side of a workflow run: expressions, the order of jobs, and the comments of a pull request.
 * Source: docs.github.com, "Workflow syntax" (`needs`, `if`) and "Expressions"; actions/runner, src/Sdk/WorkflowParser.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { runInNewContext } from "node:vm";
import { parse } from "yaml";
import { githubWorkflows } from "../../src/cli/init/workflows.ts";

export const installedCommand = "node_modules/.bin/orrery";

/** Returns the workflow that a version of `init` generates. */
export function workflowOf(name: string, version: "current" | "2.0" | "1.8" = "current") {
  const file = `orrery-${name}.yml`;
  if (version === "current") return parse(githubWorkflows(installedCommand)[`.github/workflows/${file}`]);
  return parse(readFileSync(join(import.meta.dirname, "../lab/released-programs", version, "workflows", file), "utf8"));
}

/** The workflows only use operators that JavaScript has too. GitHub allows a missing property. */
function evaluate(expression: string, context: object) {
  const code = expression.replace(/'[^']*'|(?<=[\w)\]])\./g, (part) => (part === "." ? "?." : part));
  const format = (text, ...values) => text.replace(/\{(\d)\}/g, (_, index) => values[index]);
  const empty = { vars: {}, secrets: {}, inputs: {}, matrix: {}, needs: {} };
  return runInNewContext(code, { ...empty, fromJSON: JSON.parse, format, ...context });
}

export function interpolate(text, context: object): string {
  return String(text).replace(/\$\{\{ (.*?) \}\}/g, (_, expression) => evaluate(expression, context) ?? "");
}

/** A condition without a status function also requires `success()`. */
export function holds(condition = "success()", context: object, status: { success: boolean; cancelled: boolean }) {
  const expression = condition.replace(/^\$\{\{(.*)\}\}$/s, "$1");
  const success = () => status.success && !status.cancelled;
  const functions = { always: () => true, success, cancelled: () => status.cancelled };
  const hasStatus = /\b(always|success|cancelled)\(\)/.test(expression);
  return Boolean(evaluate(hasStatus ? expression : `success() && (${expression})`, { ...context, ...functions }));
}

/** Returns the contexts of a run on the default branch. Only a manual run has inputs. */
export function eventOf(workflow, name: string, given = {}) {
  const declared = Object.entries(workflow.on.workflow_dispatch?.inputs ?? {});
  const defaults = Object.fromEntries(declared.map(([key, input]) => [key, input.default ?? ""]));
  for (const key of Object.keys(given)) assert.ok(key in defaults, `unexpected input ${key}`);
  const event = {
    repository: { default_branch: "main" },
    pull_request: { number: 7, head: { sha: "5d1c09be", repo: { full_name: "site/clusters" } } },
  };
  return {
    github: { event_name: name, ref: "refs/heads/main", repository: "site/clusters", run_attempt: 1, event },
    inputs: name === "workflow_dispatch" ? { ...defaults, ...given } : {},
  };
}

/**
 * Runs the jobs of a workflow in the order of its file.
 * @param runJob returns the job's `result` and `outputs`
 * @returns `<job> <stack>: <result>` for each job that has started
 */
export async function runWorkflow(workflow, context: object, runJob, isCancelled = () => false): Promise<string[]> {
  const done = {};
  const started: string[] = [];
  const needsOf = (name) => [workflow.jobs[name].needs ?? []].flat();
  const ancestors = (name) => needsOf(name).flatMap((each) => [each, ...ancestors(each)]);
  for (const [name, job] of Object.entries(workflow.jobs)) {
    const own = { ...context, needs: Object.fromEntries(needsOf(name).map((each) => [each, done[each]])) };
    // A skipped job also skips the jobs that only need it indirectly.
    const success = ancestors(name).every((each) => done[each].result === "success");
    done[name] = { result: "skipped", outputs: {} };
    if (!holds(job.if, own, { success, cancelled: isCancelled() })) continue;
    const stacks = job.strategy ? evaluate(job.strategy.matrix.stack.slice(3, -2), own) : [undefined];
    assert.notEqual(stacks.length, 0, "Matrix vector 'stack' does not contain any values");
    for (const stack of stacks) {
      const { result, outputs = {} } = await runJob(name, { ...own, matrix: { stack } });
      started.push(`${[name, stack].join(" ").trim()}: ${result}`);
      if (/skipped|success/.test(done[name].result)) done[name] = { result, outputs };
    }
  }
  return started;
}

/** Serves the comments of pull request 7. */
export async function startGitHub(comments: { id: number; user: { login: string } | null; body: string }[]) {
  const server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, "http://localhost");
    const call = `${request.method} ${pathname.replace("/repos/site/clusters/issues/", "")}`;
    const send = (status, value) => response.writeHead(status).end(JSON.stringify(value));
    if (request.headers.authorization !== "Bearer job-token") return send(401, { message: "Bad credentials" });
    if (call === "GET 7/comments") {
      const size = Math.min(100, Number(searchParams.get("per_page") ?? 30));
      const end = size * Number(searchParams.get("page") ?? 1);
      return send(200, comments.slice(end - size, end));
    }
    const { body } = await json(request);
    if (body.length > 65_536) return send(422, { message: "Validation Failed" });
    if (call === "POST 7/comments") {
      comments.push({ id: comments.length + 1, user: { login: "github-actions[bot]" }, body });
      return send(201, comments.at(-1));
    }
    const edited = comments.find(({ id }) => call === `PATCH comments/${id}`);
    return edited ? send(200, Object.assign(edited, { body })) : send(404, { message: "Not Found" });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${server.address().port}`, stop: () => server.close() };
}
