/** Returns host and path of a repository, which are the same for all protocols. */
export function repositoryName(url: string): string {
  const address = url.includes("://") ? url.replace(/^\w+:\/\//, "").replace(/:\d+\//, "/") : url.replace(":", "/");
  return address
    .replace(/^[^/]*@/, "")
    .replace(/(\.git)?\/?$/, "")
    .toLowerCase();
}
