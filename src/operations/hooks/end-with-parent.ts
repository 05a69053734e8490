/**
 * Ends a script that a Pulumi command resource runs, such as the etcd bootstrap, if its parent process is killed. The
 * next `up` starts the script again, and two copies must not run at the same time.
 */
export function endWithParent(): void {
  const parent = process.ppid;
  setInterval(() => {
    if (process.ppid !== parent) process.exit(1);
  }, 500).unref();
}
