/**
 * Ends this process if Pulumi is killed. The next `up` starts the same command again, and two copies must not run at
 * the same time.
 */
export function endWithParent(): void {
  const parent = process.ppid;
  setInterval(() => {
    if (process.ppid !== parent) process.exit(1);
  }, 500).unref();
}
