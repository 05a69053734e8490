name: Orrery review

on: pull_request

permissions:
  contents: read

concurrency:
  group: orrery-review-${{ github.event.pull_request.number }}
  cancel-in-progress: true

jobs:
  preview:
    if: github.event.pull_request.head.repo.full_name == github.repository && github.actor != 'dependabot[bot]'
    runs-on: ${{ vars.ORRERY_RUNNER || 'self-hosted' }}
    environment: review
    timeout-minutes: 30
    permissions:
      contents: read
      pull-requests: write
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
      - name: Validate the stack files
        # Its errors become the comment. Otherwise, the preview overwrites the file.
        run: exec node_modules/.bin/orrery validate --format markdown > "$RUNNER_TEMP/preview.md"
      - name: Preview
        shell: bash
        run: exec node_modules/.bin/orrery preview --push --format markdown > >(tee "$RUNNER_TEMP/preview.md" "$GITHUB_STEP_SUMMARY")
      - name: Comment
        if: ${{ !cancelled() }}
        uses: actions/github-script@v8
        with:
          script: |
            const { existsSync, readFileSync } = require("node:fs");
            const file = `${process.env.RUNNER_TEMP}/preview.md`;
            const preview = existsSync(file) ? readFileSync(file, "utf8") : "";
            const marker = "<!-- orrery-preview -->";
            const body = `${marker}\n${preview || "## Orrery: ❌ the preview did not run; see the log of the check"}`;
            const issue = { ...context.repo, issue_number: context.issue.number };
            const comments = await github.paginate(github.rest.issues.listComments, issue);
            const own = comments.find((each) => each.user?.login === "github-actions[bot]" && each.body.startsWith(marker));
            if (own) await github.rest.issues.updateComment({ ...context.repo, comment_id: own.id, body });
            else await github.rest.issues.createComment({ ...issue, body });
      - name: Delete the credentials from the runner
        if: always()
        run: |
          # Snapshots are only left if they could not be moved.
          if [ -d .orrery ]; then find .orrery -mindepth 1 -maxdepth 1 ! -name snapshots -exec rm -rf -- {} +; fi

  # A pull request from a fork gets no secrets, so its stack files are previewed in an empty lab.
  # It can still change this file and reach your runners: use a private repository.
  lab:
    if: github.event.pull_request.head.repo.full_name != github.repository || github.actor == 'dependabot[bot]'
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          # Orrery searches the history for the deployed files.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: npm ci
      - name: Validate the stack files
        run: exec node_modules/.bin/orrery validate --format markdown > "$GITHUB_STEP_SUMMARY"
      - name: Preview in the lab
        shell: bash
        run: exec node_modules/.bin/orrery preview --lab --format markdown > >(tee "$GITHUB_STEP_SUMMARY")
