name: Orrery nightly

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

# The jobs have their own environment, because required reviewers would stop them.
jobs:
  drift:
    runs-on: ${{ vars.ORRERY_RUNNER || 'self-hosted' }}
    environment: nightly
    timeout-minutes: 120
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
      # Raises the rate limit of GitHub's API, in case Pulumi downloads a plugin itself. `up --push` uses it for this repository.
      GITHUB_TOKEN: ${{ github.token }}
      # For another repository, or a protected branch.
      ORRERY_GIT_TOKEN: ${{ secrets.ORRERY_GIT_TOKEN }}
    steps:
      - name: Check the credentials
        run: |
          # Pulumi would encrypt a new stack with an empty passphrase.
          : "${PULUMI_ACCESS_TOKEN:-${PULUMI_CONFIG_PASSPHRASE:?set this secret, or PULUMI_ACCESS_TOKEN for Pulumi Cloud}}"
      - name: Move the snapshots of etcd out of the workspace
        if: always()
        run: |
          # A checkout deletes ignored files. The snapshots are encrypted, and can be the only copy.
          # All sites of a repository share the workspace.
          find . \( -name .git -o -name node_modules \) -prune -o -type d -name .orrery -prune -print | while IFS= read -r folder; do
            [ -d "$folder/snapshots" ] || continue
            kept="$HOME/.orrery/snapshots/$GITHUB_REPOSITORY/${folder%.orrery}"
            mkdir -p "$kept"
            cp -pR "$folder/snapshots/." "$kept"
            rm -r "$folder/snapshots"
          done
      - uses: actions/checkout@v5
        with:
          # Orrery searches the history for the deployed files.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: npm ci
      - name: Check for drift, unhealthy clusters, expiring certificates and newer versions
        shell: bash
        run: exec node_modules/.bin/orrery drift --strict --allow-undeployed --format markdown > >(tee "$GITHUB_STEP_SUMMARY")
      - name: Delete the credentials from the runner
        if: always()
        run: |
          # Snapshots are only left if they could not be moved.
          if [ -d .orrery ]; then find .orrery -mindepth 1 -maxdepth 1 ! -name snapshots -exec rm -rf -- {} +; fi

  drill:
    runs-on: ${{ vars.ORRERY_RUNNER || 'self-hosted' }}
    environment: nightly
    timeout-minutes: 120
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
      # Raises the rate limit of GitHub's API, in case Pulumi downloads a plugin itself. `up --push` uses it for this repository.
      GITHUB_TOKEN: ${{ github.token }}
      # For another repository, or a protected branch.
      ORRERY_GIT_TOKEN: ${{ secrets.ORRERY_GIT_TOKEN }}
    steps:
      - name: Check the credentials
        run: |
          # Pulumi would encrypt a new stack with an empty passphrase.
          : "${PULUMI_ACCESS_TOKEN:-${PULUMI_CONFIG_PASSPHRASE:?set this secret, or PULUMI_ACCESS_TOKEN for Pulumi Cloud}}"
      - name: Move the snapshots of etcd out of the workspace
        if: always()
        run: |
          # A checkout deletes ignored files. The snapshots are encrypted, and can be the only copy.
          # All sites of a repository share the workspace.
          find . \( -name .git -o -name node_modules \) -prune -o -type d -name .orrery -prune -print | while IFS= read -r folder; do
            [ -d "$folder/snapshots" ] || continue
            kept="$HOME/.orrery/snapshots/$GITHUB_REPOSITORY/${folder%.orrery}"
            mkdir -p "$kept"
            cp -pR "$folder/snapshots/." "$kept"
            rm -r "$folder/snapshots"
          done
      - uses: actions/checkout@v5
        with:
          # Orrery searches the history for the deployed files.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: npm ci
      - name: Restore the newest backups into a temporary etcd
        shell: bash
        env:
          ORRERY_BACKUP_KEY: ${{ secrets.ORRERY_BACKUP_KEY }}
        run: exec node_modules/.bin/orrery drill > >(tee "$GITHUB_STEP_SUMMARY")
      - name: Delete the credentials from the runner
        if: always()
        run: |
          # Snapshots are only left if they could not be moved.
          if [ -d .orrery ]; then find .orrery -mindepth 1 -maxdepth 1 ! -name snapshots -exec rm -rf -- {} +; fi
