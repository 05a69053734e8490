# Parts that several jobs have. Each replaces the comments with its name.
# <credentials>
env:
  PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
  PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
  PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
  # Pulumi saves its access token in this folder, which the last step deletes.
  PULUMI_CREDENTIALS_PATH: .orrery/login
  AWS_ACCESS_KEY_ID: ${{ secrets.AWS_ACCESS_KEY_ID }}
  AWS_SECRET_ACCESS_KEY: ${{ secrets.AWS_SECRET_ACCESS_KEY }}
  PROXMOX_VE_ENDPOINT: ${{ vars.PROXMOX_VE_ENDPOINT }}
  PROXMOX_VE_API_TOKEN: ${{ secrets.PROXMOX_VE_API_TOKEN }}
  # Raises the rate limit of GitHub's API, in case Pulumi downloads a plugin itself.
  GITHUB_TOKEN: ${{ github.token }}
# <snapshots>
- name: Move the snapshots of etcd out of the workspace
  if: always()
  run: |
    # A checkout deletes ignored files. The snapshots are encrypted, and can be the only copy.
    if [ -d .orrery/snapshots ]; then
      kept="$HOME/.orrery/snapshots/$GITHUB_REPOSITORY"
      mkdir -p "$kept"
      cp -pR .orrery/snapshots/. "$kept"
      rm -r .orrery/snapshots
    fi
# <checkout>
- uses: actions/checkout@v5
  with:
    persist-credentials: false
# <newest>
- uses: actions/checkout@v5
  with:
    # With a ref, the action gets the newest commit of the branch instead of the commit of this run.
    ref: ${{ github.ref }}
    persist-credentials: false
- name: Check that this run has the newest commit
  run: |
    newest=$(git rev-parse HEAD)
    if [ "$newest" != "$GITHUB_SHA" ]; then
      echo "::error::This run is for $GITHUB_SHA, but the branch is at $newest. An older commit would undo newer changes; start a new run."
      exit 1
    fi
# <install>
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
# <clean>
- name: Delete the credentials from the runner
  if: always()
  run: |
    # Snapshots are only left if they could not be moved.
    if [ -d .orrery ]; then find .orrery -mindepth 1 -maxdepth 1 ! -name snapshots -exec rm -rf -- {} +; fi
