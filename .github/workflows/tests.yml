name: tests

on:
  workflow_call:
    inputs:
      part:
        description: The argument of .ci/run
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.part == 'all' && 360 || 60 }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache-dependency-path: src/setup/pinned/*/go.sum
      # Keeps the tools that set-up builds, until a pinned version changes. Each part needs other tools.
      - uses: actions/cache@v5
        with:
          path: |
            ~/.orrery/tools
            ~/.pulumi/versions
          key: tools-${{ inputs.part }}-${{ runner.os }}-${{ runner.arch }}-${{ hashFiles('src/setup/pinned/**', 'src/lab/kubernetes/crossplane/functions/**', 'package.json', 'tools/test-tools.ts', 'test/real/programs/**') }}
      # For the tools of the long tests and of those with real servers. The part `short` runs `npm start` and `npm test` without micromamba and the cached tools.
      - uses: mamba-org/setup-micromamba@v3
      # Ubuntu restricts user namespaces, in which tests create their own networks.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run "$PART"
        env:
          PART: ${{ inputs.part }}
