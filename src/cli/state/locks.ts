/** A lock of a self-managed backend, such as files or S3. */
export interface Lock {
  pid: number;
  hostname: string;
  username: string;
}

/**
 * Returns the locks in an error message of the CLI.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/backend/diy/lock.go (`checkForLock`).
 */
export function locksIn(message: string): Lock[] {
  const lines = message.matchAll(/: created by (.*)@([^@\s]*) \(pid (\d+)\) at /g);
  return [...lines].map(([, username = "", hostname = "", pid]) => ({ pid: Number(pid), hostname, username }));
}
