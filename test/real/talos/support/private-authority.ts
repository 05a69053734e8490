import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Returns a CA, and a server's certificate and key, all in PEM. A later call with the same folder returns the same ones. */
export function privateAuthority(folder: string, address: string): Record<"authority" | "cert" | "key", string> {
  function issue(name: string, extensions: string[], signer: string[] = []): void {
    if (existsSync(join(folder, `${name}.crt`))) return;
    const request = `req -x509 -newkey rsa:2048 -noenc -subj /CN=${name} -keyout ${name}.key -out ${name}.crt`;
    const args = [...request.split(" "), ...signer, ...extensions.flatMap((each) => ["-addext", each])];
    execFileSync("openssl", args, { cwd: folder, stdio: "pipe" });
  }
  // Barman's Python can refuse an authority without this extension.
  issue("ca", ["keyUsage=critical,keyCertSign"]);
  issue("server", ["basicConstraints=CA:FALSE", `subjectAltName=IP:${address}`], ["-CA", "ca.crt", "-CAkey", "ca.key"]);
  const read = (name: string): string => readFileSync(join(folder, name), "utf8");
  return { authority: read("ca.crt"), cert: read("server.crt"), key: read("server.key") };
}
