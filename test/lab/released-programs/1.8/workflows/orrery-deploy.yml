name: Orrery deploy

on:
  push:
    branches: [main, master]
  workflow_dispatch:
    inputs:
      production:
        description: Also deploy production
        type: boolean
        default: true
      roll_back_to:
        description: Value of ORRERY_ROLL_BACK_TO from a refusal, to undo deployed changes that this branch lacks
        type: string

permissions:
  contents: read

# Each stack has its own concurrency group, so production never blocks staging. `--exclusive` relies on these groups.
# The timeout of five days is the limit of a self-hosted runner. The default would cancel an upgrade after six hours.
jobs:
  shared:
    if: github.ref == format('refs/heads/{0}', github.event.repository.default_branch)
    runs-on: ${{ vars.ORRERY_RUNNER || 'self-hosted' }}
    environment: staging
    concurrency: orrery-stack-shared
    timeout-minutes: 7200
    outputs:
      stages: ${{ steps.stages.outputs.stages }}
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
      STACK: shared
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
          # With a ref, the action gets the newest commit of the branch instead of the commit of this run.
          ref: ${{ github.ref }}
          # Orrery searches the history for the deployed files.
          fetch-depth: 0
          persist-credentials: false
      - name: Check out the commit of this run, unless its stack files are outdated
        run: |
          if ! git diff --quiet "$GITHUB_SHA" HEAD -- Pulumi.shared.yaml "Pulumi.$STACK.yaml"; then
            echo "::error::This run is for $GITHUB_SHA, but the branch is at $(git rev-parse HEAD). The settings of $STACK have changed since; start a new run."
            exit 1
          fi
          git checkout --quiet --detach "$GITHUB_SHA"
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: npm ci
      - name: Validate the stack files
        run: exec node_modules/.bin/orrery validate --format markdown > "$GITHUB_STEP_SUMMARY"
      - name: List the clusters
        id: stages
        run: |
          stages=$(node_modules/.bin/orrery stages --json)
          echo "stages=$stages" >> "$GITHUB_OUTPUT"
      - name: Deploy
        env:
          ORRERY_ROLL_BACK_TO: ${{ inputs.roll_back_to }}
        run: exec node_modules/.bin/orrery up --only --exclusive --push -- "$STACK"
      - name: Keep the snapshots of etcd, and new checksums and charts
        if: always()
        # A full quota for artifacts must not stop the next jobs.
        continue-on-error: true
        uses: actions/upload-artifact@v6
        with:
          name: orrery-${{ env.STACK }}-${{ github.run_attempt }}
          path: |
            .orrery/snapshots
            vendor
            !vendor/orrery-*.tgz
          retention-days: 30
          include-hidden-files: true
          if-no-files-found: ignore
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
      - name: Delete the credentials from the runner
        if: always()
        run: |
          # Snapshots are only left if they could not be moved.
          if [ -d .orrery ]; then find .orrery -mindepth 1 -maxdepth 1 ! -name snapshots -exec rm -rf -- {} +; fi

  staging:
    needs: shared
    if: fromJSON(needs.shared.outputs.stages).staging[0] != null
    strategy:
      fail-fast: false
      matrix:
        stack: ${{ fromJSON(needs.shared.outputs.stages).staging }}
    runs-on: ${{ vars.ORRERY_RUNNER || 'self-hosted' }}
    environment: staging
    concurrency: orrery-stack-${{ matrix.stack }}
    timeout-minutes: 7200
    permissions:
      contents: write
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
      STACK: ${{ matrix.stack }}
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
          # With a ref, the action gets the newest commit of the branch instead of the commit of this run.
          ref: ${{ github.ref }}
          # Orrery searches the history for the deployed files.
          fetch-depth: 0
          persist-credentials: false
      - name: Check out the commit of this run, unless its stack files are outdated
        run: |
          if ! git diff --quiet "$GITHUB_SHA" HEAD -- Pulumi.shared.yaml "Pulumi.$STACK.yaml"; then
            echo "::error::This run is for $GITHUB_SHA, but the branch is at $(git rev-parse HEAD). The settings of $STACK have changed since; start a new run."
            exit 1
          fi
          git checkout --quiet --detach "$GITHUB_SHA"
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: npm ci
      - name: Deploy
        env:
          ORRERY_ROLL_BACK_TO: ${{ inputs.roll_back_to }}
        run: exec node_modules/.bin/orrery up --only --exclusive --push -- "$STACK"
      - name: Keep the snapshots of etcd, and new checksums and charts
        if: always()
        # A full quota for artifacts must not stop the next jobs.
        continue-on-error: true
        uses: actions/upload-artifact@v6
        with:
          name: orrery-${{ env.STACK }}-${{ github.run_attempt }}
          path: |
            .orrery/snapshots
            vendor
            !vendor/orrery-*.tgz
          retention-days: 30
          include-hidden-files: true
          if-no-files-found: ignore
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
      - name: Delete the credentials from the runner
        if: always()
        run: |
          # Snapshots are only left if they could not be moved.
          if [ -d .orrery ]; then find .orrery -mindepth 1 -maxdepth 1 ! -name snapshots -exec rm -rf -- {} +; fi

  # Only if a person starts the workflow. Set ORRERY_PRODUCTION to "push" if the environment has required reviewers.
  production:
    needs: [shared, staging]
    if: >-
      !cancelled() && needs.shared.result == 'success'
      && (inputs.production || (github.event_name == 'push' && vars.ORRERY_PRODUCTION == 'push'))
      && (needs.staging.result == 'success' || needs.staging.result == 'skipped')
      && fromJSON(needs.shared.outputs.stages).production[0] != null
    strategy:
      fail-fast: false
      matrix:
        stack: ${{ fromJSON(needs.shared.outputs.stages).production }}
    runs-on: ${{ vars.ORRERY_RUNNER || 'self-hosted' }}
    environment: production
    concurrency: orrery-stack-${{ matrix.stack }}
    timeout-minutes: 7200
    permissions:
      contents: write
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
      STACK: ${{ matrix.stack }}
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
          # With a ref, the action gets the newest commit of the branch instead of the commit of this run.
          ref: ${{ github.ref }}
          # Orrery searches the history for the deployed files.
          fetch-depth: 0
          persist-credentials: false
      - name: Check out the commit of this run, unless its stack files are outdated
        run: |
          if ! git diff --quiet "$GITHUB_SHA" HEAD -- Pulumi.shared.yaml "Pulumi.$STACK.yaml"; then
            echo "::error::This run is for $GITHUB_SHA, but the branch is at $(git rev-parse HEAD). The settings of $STACK have changed since; start a new run."
            exit 1
          fi
          git checkout --quiet --detach "$GITHUB_SHA"
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: npm ci
      - name: Deploy
        env:
          ORRERY_ROLL_BACK_TO: ${{ inputs.roll_back_to }}
        run: exec node_modules/.bin/orrery up --only --exclusive --push -- "$STACK"
      - name: Keep the snapshots of etcd, and new checksums and charts
        if: always()
        # A full quota for artifacts must not stop the next jobs.
        continue-on-error: true
        uses: actions/upload-artifact@v6
        with:
          name: orrery-${{ env.STACK }}-${{ github.run_attempt }}
          path: |
            .orrery/snapshots
            vendor
            !vendor/orrery-*.tgz
          retention-days: 30
          include-hidden-files: true
          if-no-files-found: ignore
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
      - name: Delete the credentials from the runner
        if: always()
        run: |
          # Snapshots are only left if they could not be moved.
          if [ -d .orrery ]; then find .orrery -mindepth 1 -maxdepth 1 ! -name snapshots -exec rm -rf -- {} +; fi
