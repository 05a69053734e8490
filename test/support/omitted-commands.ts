const needsGitHub = "needs a repository on GitHub; `TeamSite.merge` runs the commands of the workflow";

/** The commands that a test does not run when it follows a page, each with its reason. It runs all others. */
export const omittedCommands: Record<string, Record<string, string>> = {
  "examples/*/README.md": {
    "npx orrery secrets": "asks for the secrets of real accounts; the lab generates its own",
    "gh workflow run orrery-deploy.yml": needsGitHub,
    "npx orrery reboot home k8s-6": "is a daily change, which a later test of the example runs in the lab",
    "npx orrery recover --key ~/backup-key.txt": "needs a lost cluster, which a later test of the example prepares",
  },
};
