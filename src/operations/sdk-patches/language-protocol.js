/**
 * The files of Pulumi's SDK that a language host needs: the generated protocol, and the runner. If an SDK moves them, no
 * program starts, so `checkSdk` need not cover them. This is plain JavaScript, because the host runs with the user's Node.js.
 * Pulumi has no public library for writing a language host in JavaScript.
 * Delete this file when the SDK has one, or together with tools/language-host.
 */
import { createRequire } from "node:module";

/** @typedef {import("@pulumi/pulumi/proto/language_pb.js").ProgramInfo} ProgramInfo */
/** @typedef {import("@pulumi/pulumi/proto/language_pb.js").RunRequest} RunRequest */
/** @typedef {import("@pulumi/pulumi/proto/language_pb.js").RunResponse} RunResponse */

const require = createRequire(import.meta.url);

export const { LanguageRuntimeService } = require("@pulumi/pulumi/proto/language_grpc_pb.js");
export const messages = require("@pulumi/pulumi/proto/language_pb.js");
export const { PluginInfo } = require("@pulumi/pulumi/proto/plugin_pb.js");

/** The script that runs a program. */
export const runner = "@pulumi/pulumi/cmd/run";
