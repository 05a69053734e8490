name: Orrery nightly
on:
  schedule: [cron: "17 3 * * *"]
  workflow_dispatch:
permissions: { contents: read }

jobs:
  drift:
    runs-on: &runner ${{ vars.ORRERY_RUNNER || 'self-hosted' }}
    environment: nightly # Required reviewers of another environment would stop the jobs.
    timeout-minutes: 120
    env: &credentials
      PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
      PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
      PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
      PULUMI_CREDENTIALS_PATH: .orrery/login
      AWS_ACCESS_KEY_ID: ${{ secrets.AWS_ACCESS_KEY_ID }}
      AWS_SECRET_ACCESS_KEY: ${{ secrets.AWS_SECRET_ACCESS_KEY }}
      PROXMOX_VE_ENDPOINT: ${{ vars.PROXMOX_VE_ENDPOINT }}
      PROXMOX_VE_API_TOKEN: ${{ secrets.PROXMOX_VE_API_TOKEN }}
      GITHUB_TOKEN: ${{ github.token }}
      ORRERY_GIT_TOKEN: ${{ secrets.ORRERY_GIT_TOKEN }}
    steps:
      - &checkout
        uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - &node
        uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm ci
      - run: exec node_modules/.bin/orrery ci drift
      - &clean { name: Delete the credentials from the runner, if: always(), run: rm -rf .orrery }

  drill:
    runs-on: *runner
    environment: nightly
    timeout-minutes: 120
    env: *credentials
    steps:
      - *checkout
      - *node
      - run: npm ci
      - run: exec node_modules/.bin/orrery ci drill
        env: { ORRERY_BACKUP_KEY: "${{ secrets.ORRERY_BACKUP_KEY }}" }
      - *clean
