/**
 * Ends this process if Pulumi is killed. The next `up` starts it again, and two of them must not run at the same time.
 */
export function endWithParent(): void {
  const parent = process.ppid;
  setInterval(() => {
    if (process.ppid !== parent) process.exit(1);
  }, 500).unref();
}
