name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # nightly.yml has the other long tests, and those with the official releases of Talos and the add-ons.
  test:
    strategy:
      fail-fast: false
      matrix:
        part: [short, real, core, shard]
    uses: ./.github/workflows/tests.yml
    with:
      part: ${{ matrix.part }}

  pulumi-cli:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      # Without the cache of tools, so that set-up downloads the official release, which has the language host.
      - run: npm run test:real -- pulumi

  # Uses the package as a new user does.
  macos:
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      - run: npm ci --ignore-scripts --no-audit --no-fund
      - run: npm test
      - run: npm pack --pack-destination "$RUNNER_TEMP"
      - name: Create a site, and run a cluster in the lab
        working-directory: ${{ runner.temp }}
        run: |
          mkdir site && cd site
          echo '{}' >package.json
          npm install --no-audit --no-fund ../orrery-*.tgz
          npx --no-install orrery init --yes
          npx --no-install orrery start
          npx --no-install orrery kubeconfig --lab
          npx --no-install orrery backup luna --lab
          npx --no-install orrery preview --lab --refresh
          npx --no-install orrery destroy --lab
