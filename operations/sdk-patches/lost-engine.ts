import { failureMessage } from "../../facts/reports.ts";

/** Start of the error message of a program that has lost its engine. */
export const lostEngine: string = failureMessage(
  "lost-engine",
  "the connection between the program and the engine broke",
);
