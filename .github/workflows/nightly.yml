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

  # Sites can install every later version 3 of the SDK, and operations/sdk-patches uses its private parts.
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

  # The default files with the default driver. The job `real` runs them in VMs.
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
      - run: npm run test:real:talos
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
      - name: List the test files, and those that cannot run here
        id: list
        run: |
          jobs=$(node test/tools/suites/main.ts --json)
          echo "jobs=$jobs" >>"$GITHUB_OUTPUT"
          node test/tools/suites/main.ts >>"$GITHUB_STEP_SUMMARY"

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
      - name: Install packages of Ubuntu, without starting their servers
        if: matrix.apt
        env:
          PACKAGES: ${{ matrix.apt }}
        run: |
          sudo systemctl mask pdns pdns-recursor postgresql
          sudo apt-get update
          xargs sudo apt-get install --yes --no-install-recommends <<<"$PACKAGES"
          printf '%s\n' /usr/lib/postgresql/*/bin >>"$GITHUB_PATH"
      - name: Install packages of conda-forge
        if: matrix.conda
        env:
          PACKAGES: ${{ matrix.conda }}
        run: |
          xargs micromamba create --yes --prefix "$RUNNER_TEMP/tools" --channel conda-forge <<<"$PACKAGES"
          echo "$RUNNER_TEMP/tools/bin" >>"$GITHUB_PATH"
      - name: Copy programs from their images
        if: matrix.images
        env:
          IMAGES: ${{ matrix.images }}
        run: |
          mkdir "$RUNNER_TEMP/programs"
          echo "$RUNNER_TEMP/programs" >>"$GITHUB_PATH"
          while read -r program image path; do
            container=$(docker create "$image" unused)
            path=${path:-$(docker inspect --format '{{ .Path }}' "$container")}
            docker cp --follow-link "$container:$path" "$RUNNER_TEMP/programs/$program"
          done <<<"$IMAGES"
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
