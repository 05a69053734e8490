name: Orrery deploy

on:
  push:
    branches: [main, master]
  workflow_dispatch:

permissions:
  contents: read

# One deployment at a time, so that an older commit never follows a newer one. `--exclusive` relies on this.
concurrency:
  group: orrery-deploy
  cancel-in-progress: false

jobs:
  shared:
    if: github.ref == format('refs/heads/{0}', github.event.repository.default_branch)
    runs-on: ${{ vars.ORRERY_RUNNER || 'self-hosted' }}
    environment: staging
    outputs:
      stages: ${{ steps.stages.outputs.stages }}
    # <credentials>
      STACK: shared
    steps:
      # <check>
      # <install>
      - name: List the clusters
        id: stages
        run: |
          stages=$(npx orrery stages --json)
          echo "stages=$stages" >> "$GITHUB_OUTPUT"
      # <deploy>

  staging:
    needs: shared
    if: fromJSON(needs.shared.outputs.stages).staging[0] != null
    strategy:
      fail-fast: false
      matrix:
        stack: ${{ fromJSON(needs.shared.outputs.stages).staging }}
    runs-on: ${{ vars.ORRERY_RUNNER || 'self-hosted' }}
    environment: staging
    # <credentials>
      STACK: ${{ matrix.stack }}
    steps:
      # <check>
      # <install>
      # <deploy>

  # Waits for the required reviewers of the environment.
  production:
    needs: [shared, staging]
    if: >-
      !cancelled() && needs.shared.result == 'success'
      && (needs.staging.result == 'success' || needs.staging.result == 'skipped')
      && fromJSON(needs.shared.outputs.stages).production[0] != null
    strategy:
      fail-fast: false
      matrix:
        stack: ${{ fromJSON(needs.shared.outputs.stages).production }}
    runs-on: ${{ vars.ORRERY_RUNNER || 'self-hosted' }}
    environment: production
    # <credentials>
      STACK: ${{ matrix.stack }}
    steps:
      # <check>
      # <install>
      # <deploy>
