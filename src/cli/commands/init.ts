import { homedir } from "node:os";
import { resolve } from "node:path";
import { isCompiled } from "../../setup/places.js";
import { UsageError } from "../command-line/arguments.ts";
import { defineCommand, exitCodes } from "../command-line/command.ts";
import { givenOptions, initOptions } from "../init/options.ts";

export default defineCommand({
  names: "[folder]",
  details: `From a clone of Orrery, pass the site's folder. Orrery is packed into the site's vendor folder and
installed with npm. If the site already exists, this updates its package, and leaves the old one in place on failure.

It reads the hosts, storages and bridges from Proxmox VE, and proposes a cluster that fits them. To find free
addresses, it opens one connection to port 50000 on each candidate. The defaults below apply if you don't give an
endpoint.

With --machines, it reads the NICs, disks, processors and firmware of machines in maintenance mode instead, and
proposes their roles, addresses, install disks and extensions. It changes no machine.

With --talosconfig, it reads a running cluster, writes a shared stack file with its versions, and prints the commands
that import it. Add --endpoint if the nodes are VMs on Proxmox VE. It changes nothing in the cluster.

In a terminal, it prompts for your login and for any values that you didn't pass as options. Otherwise, it logs in
with PROXMOX_VE_API_TOKEN_<HOST>, PROXMOX_VE_API_TOKEN, or PROXMOX_VE_USERNAME and PROXMOX_VE_PASSWORD.

A new site gets the latest patch versions of Talos, Kubernetes and its charts, as with \`outdated --update patches\`.
If the lookup takes more than 10 seconds, it uses the versions that ship with Orrery.

It never overwrites a file. In a folder that already has stack files, it only adds what is missing, including entries
in renovate.json.`,
  tools: "none",
  examples: [
    ["In a clone of Orrery: create a site, or update its package", "init ~/clusters"],
    ["Answer questions to create a site in the current folder", "init"],
    ["Read the hosts from Proxmox VE, and create an API token there", "init --endpoint 192.168.1.2 --create-token"],
    ["Show which image to boot on bare metal", "init --machines none"],
    ["Read three machines in maintenance mode", "init --machines 192.168.1.101,192.168.1.102,192.168.1.103"],
    ["Start from a running cluster, such as one from talhelper", "init --talosconfig clusterconfig/talosconfig"],
    ["Write stack files with the defaults, without connecting to a host", "init --yes --endpoint none"],
    ["Add workflows for GitHub to an existing site", "init --ci github"],
  ],
  options: initOptions,
  check({ names: [site], options }) {
    if (site === "") throw new UsageError("the folder must not be empty");
    if (site && options.folder) throw new UsageError(`--folder cannot be used with the folder "${site}"; omit it`);
    if (!options["install-only"]) return;
    if (!site || isCompiled)
      throw new UsageError("--install-only only works in a clone of Orrery, with the site's folder");
    const other = givenOptions(options).find((key) => key !== "install-only" && key !== "yes");
    if (other) throw new UsageError(`--${other} has no effect with --install-only`);
  },
  async run({ names: [given], options: typed }) {
    // From a clone, `init` continues in the site's folder.
    const talosconfig = typed.talosconfig && resolve(typed.talosconfig.replace(/^~(?=\/)/, homedir));
    const options = { ...typed, talosconfig };
    if (options.machines.join() === "none") {
      const { bootImageLines } = await import("../init/machines/boot-image.ts");
      const { givenSecureBoot } = await import("../init/permanent-choices.ts");
      const next = "Then run init again, with their addresses in --machines.";
      process.stdout.write(`${[...bootImageLines(await givenSecureBoot(options)), next].join("\n")}\n`);
      return exitCodes.ok;
    }
    // The shell keeps the tilde of a path in quotes, such as "~/my clusters". A folder named ~ is dangerous to delete.
    const site = given?.replace(/^~(?=\/|$)/, homedir);
    if (site && !isCompiled) return (await import("../init/from-clone.ts")).initFromClone(resolve(site), options);
    if (site) process.stderr.write("To install or update Orrery itself, run this command in a clone of Orrery.\n");
    const folder = resolve(site ?? options.folder ?? ".");
    const { writeSite } = await import("../init/write-site.ts");
    return writeSite(folder, options, async () => (await import("../outdated/new-site.ts")).writeNewestPatches(folder));
  },
});
