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
      # <credentials>
    steps:
      # <checkout>
      # <install>
      - run: exec npx orrery ci drift
      # <clean>

  drill:
    runs-on: *runner
    environment: nightly
    timeout-minutes: 120
    env: *credentials
    steps:
      - *checkout
      - *node
      - run: npm ci
      - run: exec npx orrery ci drill
        env: { ORRERY_BACKUP_KEY: "${{ secrets.ORRERY_BACKUP_KEY }}" }
      - *clean
