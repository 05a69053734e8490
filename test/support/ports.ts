/**
 * Loopback ports that must stay unused while they are closed: before a program listens, or after a server has stopped.
 *
 * A port that the kernel has chosen is not safe for this: once it is closed, the kernel can give it to any other socket.
 * These ports are below the kernel's range, which starts at 32768 on Linux and at 49152 on macOS.
 */
import { once } from "node:events";
import { createServer, type Server } from "node:net";

const [first, count] = [20_000, 5000];

async function listen(port: number): Promise<Server | undefined> {
  const server = createServer().listen(port, "127.0.0.1").unref();
  try {
    await once(server, "listening");
    return server;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return undefined;
    throw error;
  }
}

/** Returns an unused port that no other test gets until this process ends. */
export async function freePort(): Promise<number> {
  for (let port = first; port < first + count; port++) {
    // Listening on a second port is the lock between test processes. The kernel releases it even after a crash.
    if (!(await listen(port + count))) continue;
    const probe = await listen(port);
    if (!probe) continue;
    await once(probe.close(), "close");
    return port;
  }
  throw new Error(`no port from ${first} to ${first + count - 1} is free`);
}
