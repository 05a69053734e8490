import type { RequestListener } from "node:http";
import type { AddressInfo, Server, Socket } from "node:net";

export interface LoopbackServer {
  url: string;
  close(): void;
}

export function serveHttp(listener: RequestListener, port = 0): Promise<LoopbackServer> {
  // `import` would evaluate all exports of the module, including an HTTP client.
  return listenOnLoopback(process.getBuiltinModule("node:http").createServer(listener), port);
}

/** Starts a server on a loopback port, by default an unused one. An open connection does not keep the program alive. */
export async function listenOnLoopback(server: Server, port = 0): Promise<LoopbackServer> {
  const open = new Set<Socket>();
  server.on("connection", (socket) => {
    open.add(socket);
    socket.on("close", () => open.delete(socket));
  });
  // Programs in Go do not repeat a PUT whose connection was closed after five idle seconds, the default of Node.js.
  Object.assign(server, { keepAliveTimeout: 0 });
  server.unref();
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(port, "127.0.0.1", resolve);
  });
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close() {
      server.close();
      for (const socket of open) socket.destroy();
    },
  };
}
