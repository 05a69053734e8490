name: Orrery review
on: pull_request
permissions: { contents: read }
concurrency: { group: "orrery-review-${{ github.event.pull_request.number }}", cancel-in-progress: true }

jobs:
  preview:
    if: github.event.pull_request.head.repo.full_name == github.repository && github.actor != 'dependabot[bot]'
    runs-on: ${{ vars.ORRERY_RUNNER || 'self-hosted' }}
    environment: review
    timeout-minutes: 30
    permissions: { contents: read, pull-requests: write }
    env:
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
      - run: exec node_modules/.bin/orrery ci review --push --comment orrery-preview
      - { name: Delete the credentials from the runner, if: always(), run: rm -rf .orrery }

  lab: # Forks get no secrets. They can still change this file and reach your runners, so use a private repository.
    if: github.event.pull_request.head.repo.full_name != github.repository || github.actor == 'dependabot[bot]'
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - *checkout
      - *node
      - run: npm ci
      - run: exec node_modules/.bin/orrery ci review --lab
