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
      # <credentials>
    steps:
      # <checkout>
      # <install>
      - run: exec npx orrery ci review --push --comment orrery-preview
      - { name: Delete the credentials from the runner, if: always(), run: rm -rf .orrery }

  lab: # Forks get no secrets. They can still change this file and reach your runners, so use a private repository.
    if: github.event.pull_request.head.repo.full_name != github.repository || github.actor == 'dependabot[bot]'
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - *checkout
      - *node
      - run: npm ci
      - run: exec npx orrery ci review --lab
