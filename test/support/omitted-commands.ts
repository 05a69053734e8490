const needsGitHub = "needs a repository on GitHub; `TeamSite.merge` runs the commands of the workflow";
const needsHosts = "needs real hosts of Proxmox VE";
const hasLabForm = "is for real hosts, and the page also has its form for the lab";
const installs = "installs Orrery in the home folder; package.test.ts takes it from the README, with another folder";

const installation = { "npx orrery init ~/clusters": installs, "cd ~/clusters": installs };

/** The commands that a test does not run when it follows a page, each with its reason. It runs all others. */
export const omittedCommands: Record<string, Record<string, string>> = {
  "README.md": {
    ...installation,
    "npm test": "would run the tests inside a test; `.ci/run short` runs it as a new user does",
    "npm ci": "would delete the packages with which the test runs; package.test.ts runs it in a site",
    "npx orrery up": needsHosts,
    "npm run test:host": needsHosts,
    "npm run website -- --serve": "installs Starlight, and never ends; the workflow website builds the same files",
  },
  "docs/first-cluster.md": {
    ...installation,
    "npx orrery up": hasLabForm,
    "npx orrery kubeconfig": hasLabForm,
    "npx orrery exec kubectl --context luna get nodes": hasLabForm,
    "npx orrery destroy": hasLabForm,
    "npx orrery exec talosctl --context luna -n 192.168.1.11 health": "needs the context of a real cluster",
    "npx orrery doctor": needsHosts,
    "npx orrery tokens | ssh root@pve01 sh": needsHosts,
    "export PROXMOX_VE_ENDPOINT=https://pve01.example.net:8006": needsHosts,
    "export PROXMOX_VE_API_TOKEN='orrery@pve!pulumi=<secret>'": needsHosts,
    "ssh root@pve01 cat /etc/pve/pve-root-ca.pem > pve-root-ca.pem": needsHosts,
    "sudo security add-trusted-cert -d -r trustRoot -k /Library/Keychains/System.keychain pve-root-ca.pem":
      "needs macOS",
    "pvenode cert info": needsHosts,
    "pveum user token add root@pam setup --privsep 0": needsHosts,
    "ssh root@pve01 cat /etc/pve/pve-root-ca.pem >> proxmox-ca.pem": needsHosts,
  },
  "examples/*/README.md": {
    "npx orrery secrets": "asks for the secrets of real accounts; the lab generates its own",
    "gh workflow run orrery-deploy.yml": needsGitHub,
    "npx orrery reboot home k8s-6": "is a daily change, which a later test of the example runs in the lab",
    "npx orrery recover --key ~/backup-key.txt": "needs a lost cluster, which a later test of the example prepares",
  },
};
