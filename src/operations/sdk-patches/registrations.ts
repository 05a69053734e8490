/**
 * Shows a guard the dependencies of each resource before Pulumi's engine gets them. A transformation does not see the
 * dependencies that come from inputs, and no hook runs for an unchanged resource, so this file wraps the SDK's call
 * `registerResource`. Delete this file when the engine refuses a dependency on an excluded creation, as it does with
 * `--target`, and follows the aliases in the dependencies of a resource that it leaves out.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/resource/deploy/step_generator.go (`validateSteps`).
 */
import * as pulumi from "@pulumi/pulumi";
import { types } from "../../model/resource-types.ts";
import { chainOf, fullTypeOf, nameOf, type StackName, urnOf } from "../../model/urn.ts";
import { holdOf } from "./held-program.ts";
import { currentRun, inlineRun } from "./run-store.ts";
import { endRegistrations } from "./whole-program.ts";

export interface Registration {
  urn: string;
  parent: string;
  /** URN of its provider; empty for the default one. */
  provider: string;
  /** Whether it is a component whose children a provider registers. The guard does not see those. */
  isRemote: boolean;
  /** The former types and names that the resource itself lists. */
  aliases: { type: string; name: string }[];
  /** URNs, including that of its parent. */
  dependencies: string[];
}

interface Request {
  getType(): string;
  getName(): string;
  getParent(): string;
  getProvider(): string;
  getRemote(): boolean;
  getDeletedwith(): string;
  getDependenciesList(): string[];
  getReplaceWithList(): string[];
  getAliasesList(): Alias[];
}

interface Alias {
  getUrn(): string;
  getSpec(): { getType(): string; getName(): string } | undefined;
}

type Answer = (error: Error | null, response?: { getId(): string }) => void;

interface RegistrationGuard {
  /** Returns why the registration must fail. */
  problemOf(registration: Registration): string | undefined;
  /** Is called if the engine knows the ID of a resource, which then exists or has been created. */
  noteId(urn: string): void;
}

/**
 * Passes each resource registration to a guard before the engine gets it. Only the first refusal is reported, and it
 * ends the program. A refused registration normally stays pending, because failing it would reject its outputs and make
 * the SDK print the error again. It only fails if the program couldn't end otherwise.
 */
export function guardRegistrations(guard: RegistrationGuard): void {
  const stack = { project: pulumi.getProject(), stack: pulumi.getStack() };
  const monitor = pulumi.runtime.getMonitor() as unknown as {
    registerResource(request: Request, answer: Answer): void;
  };
  const register = monitor.registerResource.bind(monitor);
  const store = currentRun();
  // With `--parallel 1`, all later calls of the process wait for the answer, even those of other runs, so a refused
  // resource must get one.
  const isAwaited = inlineRun() !== undefined && pulumi.runtime.serialize();
  let refusal: Error | undefined;
  let isEnded = false;
  monitor.registerResource = (request, answer) => {
    const registration = registrationOf(stack, request);
    const problem = guard.problemOf(registration);
    if (problem === undefined) {
      register(request, (error, response) => {
        if (response?.getId()) guard.noteId(registration.urn);
        answer(error, response);
      });
      return;
    }
    const hold = holdOf(store);
    if (!refusal) {
      refusal = new pulumi.RunError(problem);
      // The SDK prints the stack trace of an error that comes after the program has returned, so replace it with the
      // message.
      refusal.stack = problem;
      hold?.fail(refusal);
      isEnded = endRegistrations(store, refusal) || hold !== undefined;
    }
    // Throw instead of answering: an answer with the error would reject the outputs with another error, which has a
    // stack trace.
    if (!isEnded || isAwaited || hold?.awaitsOutputs()) throw refusal;
  };
}

function registrationOf(stack: StackName, request: Request): Registration {
  const [type, name, parent] = [request.getType(), request.getName(), request.getParent()];
  const parents = chainOf(parent).filter((each) => each !== types.stack);
  return {
    urn: urnOf(stack, [...parents, type], name),
    parent,
    provider: request.getProvider().replace(/::[^:]*$/, ""),
    isRemote: request.getRemote(),
    aliases: request.getAliasesList().map((alias) => ({
      type: alias.getSpec()?.getType() || fullTypeOf(alias.getUrn()) || type,
      name: alias.getSpec()?.getName() || nameOf(alias.getUrn()) || name,
    })),
    dependencies: [parent, request.getDeletedwith(), ...request.getReplaceWithList(), ...request.getDependenciesList()],
  };
}
