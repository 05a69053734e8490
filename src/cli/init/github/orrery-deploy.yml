name: Orrery deploy
on:
  push:
    branches: [main, master]
  workflow_dispatch:
    inputs:
      production: { type: boolean, default: true, description: Also deploy production }
      clusters: { type: string, description: "Production clusters to preview and deploy (default: all)" }
      roll_back_to: { type: string, description: "Value of ORRERY_ROLL_BACK_TO from a refusal, to undo deployed changes" }
permissions: { contents: read }

jobs:
  shared:
    if: github.ref == format('refs/heads/{0}', github.event.repository.default_branch)
    runs-on: &runner ${{ vars.ORRERY_RUNNER || 'self-hosted' }}
    environment: staging
    # Two jobs must never deploy a stack at once. Without the queue, a merge would cancel a waiting promotion.
    concurrency: { group: orrery-stack-shared, queue: max }
    timeout-minutes: 7200 # The default would cancel an upgrade after six hours.
    outputs:
      staging: ${{ steps.plan.outputs.staging }}
      production: ${{ steps.plan.outputs.production }}
    env: { STACK: shared, CLUSTERS: "${{ inputs.clusters }}" }
    steps:
      - &checkout # With this ref, Orrery can see whether the branch has moved on.
        uses: actions/checkout@v5
        with: { ref: "${{ github.sha }}", fetch-depth: 0, persist-credentials: false }
      # <install>
      - id: plan
        run: exec npx orrery ci plan -- "$CLUSTERS"
      - run: exec npx orrery ci deploy --push shared
        env: &credentials
          # <credentials>
          ORRERY_ROLL_BACK_TO: ${{ inputs.roll_back_to }}
      - &artifact
        if: always()
        continue-on-error: true
        uses: actions/upload-artifact@v6
        with:
          name: orrery-${{ env.STACK }}-${{ github.run_attempt }}
          path: |
            <folder>/.orrery/snapshots
            <folder>/vendor
            !<folder>/vendor/orrery-*.tgz
          retention-days: 30
          include-hidden-files: true
          if-no-files-found: ignore
      # <clean>

  staging:
    needs: shared
    if: needs.shared.outputs.staging != '[]'
    strategy: { fail-fast: false, matrix: { stack: "${{ fromJSON(needs.shared.outputs.staging) }}" } }
    runs-on: *runner
    environment: staging
    concurrency: { group: "orrery-stack-${{ matrix.stack }}", queue: max }
    timeout-minutes: 7200
    permissions: { contents: write }
    env: { STACK: "${{ matrix.stack }}" }
    steps: &deploy
      - *checkout
      - *node
      - run: npm ci
      - run: exec npx orrery ci deploy --push -- "$STACK"
        env: *credentials
      - *artifact
      - *clean

  preview:
    needs: [shared, staging]
    if: >-
      !cancelled() && needs.shared.result == 'success' && needs.shared.outputs.production != '[]'
      && (needs.staging.result == 'success' || needs.shared.outputs.staging == '[]')
      && (inputs.production || inputs.clusters || (github.event_name == 'push' && vars.ORRERY_PRODUCTION == 'push'))
    runs-on: *runner
    environment: staging # The preview must not wait for production's approval.
    timeout-minutes: 120
    env: { CLUSTERS: "${{ inputs.clusters }}" }
    steps:
      - *checkout
      - *node
      - run: npm ci
      - run: exec npx orrery ci preview --push -- "$CLUSTERS"
        env: *credentials
      - *clean

  production:
    needs: [shared, preview]
    if: ${{ !cancelled() && needs.preview.result == 'success' && (inputs.production || github.event_name == 'push') }}
    strategy: { fail-fast: false, matrix: { stack: "${{ fromJSON(needs.shared.outputs.production) }}" } }
    runs-on: *runner
    environment: production
    concurrency: { group: "orrery-stack-${{ matrix.stack }}", queue: max }
    timeout-minutes: 7200
    permissions: { contents: write }
    env: { STACK: "${{ matrix.stack }}" }
    steps: *deploy
