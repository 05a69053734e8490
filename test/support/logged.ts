/** Returns what a function logs through Pulumi's SDK without an engine, such as `warning: the disk is deleted`. */
export async function logged(work: () => unknown): Promise<string[]> {
  const lines: string[] = [];
  const { log, warn } = console;
  console.log = console.warn = (text: unknown): void => void lines.push(String(text).replace(" [runtime]", ""));
  try {
    await work();
    return lines;
  } finally {
    Object.assign(console, { log, warn });
  }
}
