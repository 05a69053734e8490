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
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        part: [short, 1/4, 2/4, 3/4, 4/4]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          cache-dependency-path: tools/pinned/*/go.sum
      # Keeps the tools that set-up builds, until a pinned version changes. Each part needs other tools.
      - uses: actions/cache@v4
        with:
          path: |
            ~/.orrery/tools
            ~/.pulumi/versions
          key: tools-${{ strategy.job-index }}-${{ runner.os }}-${{ runner.arch }}-${{ hashFiles('tools/pinned/**', 'lab/kubernetes/crossplane/functions/**', '.nvmrc', 'package.json') }}
      # For the tools of the long tests. The part `short` runs `npm start` and `npm test` without micromamba and the cached tools.
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run ${{ matrix.part }}

  real-kubernetes:
    strategy:
      fail-fast: false
      matrix:
        option: ["", --catalogue]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          cache-dependency-path: tools/pinned/*/go.sum
      - uses: actions/cache@v4
        with:
          path: |
            ~/.orrery/tools
            ~/.pulumi/versions
          key: tools-${{ runner.os }}-${{ runner.arch }}-${{ hashFiles('tools/pinned/**', 'lab/kubernetes/crossplane/functions/**', '.nvmrc', 'package.json') }}
      - run: test/real/kind.sh "$RUNNER_TEMP/kubeconfig"
      - run: npm run test:real -- --kubeconfig "$RUNNER_TEMP/kubeconfig" ${{ matrix.option }}
        env:
          # For Pulumi's download of the Kubernetes provider.
          GITHUB_TOKEN: ${{ github.token }}

  real-talos:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      # For etcd, which the test of a restore needs.
      - uses: mamba-org/setup-micromamba@v2
      - run: npm run test:talos
      - name: Show the consoles of the nodes
        if: failure()
        run: docker ps --all --quiet --filter network=orrery-talos | xargs --no-run-if-empty -n 1 docker logs --tail 200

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
      - run: npm run test:pulumi

  # Uses the package as a new user does. Node.js 20 makes the set-up install its own Node.js.
  macos:
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 20
          cache: npm
      - run: npm ci --ignore-scripts --no-audit --no-fund
      - name: Test the code that depends on the operating system
        run: >-
          node tools/run.js node_modules/mocha/bin/mocha.js
          "test/unit/catalogue/charts/*.test.ts" test/unit/fleet/init/neighbors.test.ts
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
