/**
 * Keeps log messages from getting lost when the SDK closes its client.
 * The SDK sends log messages one at a time, each with the client that it had when the message was logged. It closes that
 * client whenever the engine ends a call. A message that was still waiting then fails, and so does every later message.
 * Pulumi has no public way to send the waiting messages before that.
 * Delete this file when the SDK selects the client at the time that it sends a message.
 * Source: github.com/pulumi/pulumi, v3.279.0: sdk/nodejs/log/index.ts (`lastLog`), sdk/nodejs/runtime/settings.ts
 * (`disconnectSync`).
 */
import * as pulumi from "@pulumi/pulumi";

type LogClient = { log(...args: unknown[]): unknown } | undefined;

/** Passes the waiting messages to the SDK's next client. Only call it just before the SDK closes its current client. */
export function forwardQueuedMessages(): void {
  const closing = pulumi.runtime.getEngine() as LogClient;
  if (closing) closing.log = (...args) => (pulumi.runtime.getEngine() as LogClient)?.log(...args);
}
