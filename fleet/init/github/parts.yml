# Parts that several jobs have. Each replaces the comments with its name.
# <credentials>
env:
  PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
  PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
  PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
  AWS_ACCESS_KEY_ID: ${{ secrets.AWS_ACCESS_KEY_ID }}
  AWS_SECRET_ACCESS_KEY: ${{ secrets.AWS_SECRET_ACCESS_KEY }}
  PROXMOX_VE_ENDPOINT: ${{ vars.PROXMOX_VE_ENDPOINT }}
  PROXMOX_VE_API_TOKEN: ${{ secrets.PROXMOX_VE_API_TOKEN }}
# <install>
- uses: actions/checkout@v5
  with:
    persist-credentials: false
- uses: actions/setup-node@v5
  with:
    node-version: 24
- run: npm ci
# <check>
- name: Check the credentials
  run: |
    # Pulumi would encrypt a new stack with an empty passphrase.
    : "${PULUMI_ACCESS_TOKEN:-${PULUMI_CONFIG_PASSPHRASE:?set this secret, or PULUMI_ACCESS_TOKEN for Pulumi Cloud}}"
# <deploy>
- name: Deploy
  run: exec npx orrery up --only --exclusive -- "$STACK"
- name: Keep the snapshots of etcd, and new checksums and charts
  if: always()
  uses: actions/upload-artifact@v4
  with:
    name: orrery-${{ env.STACK }}-${{ github.run_attempt }}
    path: |
      .orrery/snapshots
      vendor
    include-hidden-files: true
    if-no-files-found: ignore
- name: Delete the credentials of the cluster
  if: always()
  run: rm -rf -- ".orrery/${STACK:?}"
