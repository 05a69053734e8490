/** Returns a number with its noun, such as "1 node" or "3 nodes". */
export function counted(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}
