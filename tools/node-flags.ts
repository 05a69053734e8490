/** Node.js flags for the files of this project. */
export const nodeFlags = [
  // The program creates many short-lived objects. A smaller young generation saves memory; below 16 MiB, garbage
  // collection takes a sixth of the preview of a large cluster.
  "--max-semi-space-size=16",
  `--import=${new URL("./compile-cache.js", import.meta.url)}`,
];
