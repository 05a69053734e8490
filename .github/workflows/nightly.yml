name: nightly

on:
  schedule:
    - cron: "23 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  all-tests:
    uses: ./.github/workflows/tests.yml
    with:
      part: all

  # Projects move or delete charts and images without a change in this repository.
  published:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      - run: npm ci --ignore-scripts --no-audit --no-fund
      # The runner's image has Helm.
      - run: npm run charts -- --published

  # Sites can install every later version 3 of the SDK, and src/operations/sdk-patches uses its private parts.
  newest-sdk:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      - run: npm ci --ignore-scripts --no-audit --no-fund
      - run: npm install --no-save --ignore-scripts --no-audit --no-fund @pulumi/pulumi@latest
      - run: npm test
      - run: npm run test:real -- pulumi

  mutation:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      - run: npm ci --ignore-scripts --no-audit --no-fund
      - run: npm run test:mutation

  # Users have other versions of npm than the runner.
  npm:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        major: [10, 11, 12]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      - run: npm install --global npm@${{ matrix.major }}
      - run: npm run test:real -- npm

  # Repeats files of `npm run test:real:talos` with the official image of Talos.
  talos-in-docker:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      # For etcd, which the test of a restore needs.
      - uses: mamba-org/setup-micromamba@v3
      - run: npm run test:real:talos -- life-cycle rotation restore import init
        env:
          ORRERY_TALOS_DRIVER: test/real/talos/docker.sh
      - name: Show the consoles of the nodes
        if: failure()
        run: docker ps --all --quiet --filter network=orrery-talos | xargs --no-run-if-empty -n 1 docker logs --tail 200

  files:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          package-manager-cache: false
      - name: List the test files that are tagged @nightly
        id: list
        run: |
          jobs=$(node test/tools/suites/main.ts)
          echo "jobs=$jobs" >>"$GITHUB_OUTPUT"

  real:
    name: ${{ matrix.name }}
    needs: files
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.minutes }}
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.files.outputs.jobs) }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - uses: mamba-org/setup-micromamba@v3
      - name: Install packages of Ubuntu
        if: matrix.apt
        env:
          PACKAGES: ${{ matrix.apt }}
        run: |
          sudo apt-get update
          xargs sudo apt-get install --yes --no-install-recommends <<<"$PACKAGES"
      - name: Install the tools of tests
        if: matrix.environments
        env:
          ENVIRONMENTS: ${{ matrix.environments }}
        run: xargs node tools/test-tools.ts <<<"$ENVIRONMENTS" >>"$GITHUB_PATH"
      - name: Run the test
        env:
          SCRIPT: ${{ matrix.script }}
          AS_ROOT: ${{ matrix.asRoot }}
          # For Pulumi's downloads of providers.
          GITHUB_TOKEN: ${{ github.token }}
        run: |
          [[ $AS_ROOT == true ]] || exec bash -exc "$SCRIPT"
          # In a user namespace, root has no privileges on the files of other users.
          chmod o+x "$HOME"
          sudo --preserve-env=GITHUB_TOKEN,RUNNER_TEMP env "PATH=$PATH" bash -exc "$SCRIPT"
      - name: Show the consoles of the nodes
        if: (failure() || cancelled()) && startsWith(matrix.name, 'talos/')
        run: |
          docker ps --all --quiet --filter network=orrery-talos | xargs --no-run-if-empty -n 1 docker logs --tail 300
          sudo sh -c 'tail --verbose --lines 300 ~/.cache/orrery-talos/nodes/*/console.log' || true
