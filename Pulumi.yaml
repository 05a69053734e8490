name: orrery
description: Kubernetes clusters on Talos Linux, on Proxmox VE and bare metal
runtime:
  name: nodejs
  options:
    # Node.js runs TypeScript directly. Nothing is compiled or type-checked at run time.
    typescript: false
    # Saves memory, because most objects are short-lived, and a fifth of the start time.
    nodeargs: --max-semi-space-size=16 --import=./tools/compile-cache.js
main: index.ts

# Configuration in stack files. Both objects have strict schemas in src/config: errors contain the path, the value and the
# allowed values. Objects cannot contain secrets, because Pulumi returns them in plain text. Secrets have their own
# keys, which error messages contain if they are missing: pulumi config set --secret <key> -s <stack>
config:
  shared:
    type: object
    description: Releases, hosts, storages, SDN zone and firewall that all clusters share; in Pulumi.shared.yaml only
    # Without a default, every stack would need the key.
    default: {}
  cluster:
    type: object
    description: ID, release, nodes, network and add-ons of a cluster; in every other stack file
    default: {}
