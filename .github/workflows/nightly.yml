name: nightly

on:
  schedule:
    - cron: "23 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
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
      - run: npm run test:pulumi

  installation:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        npm: ["10", "11", "12"]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      - run: npm install --global npm@${{ matrix.npm }}
      - run: npm run test:install

  # Talos refuses to reboot, reset or upgrade in the containers of the job `real-talos` in ci.yml.
  talos-in-vms:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        # Files without add-ons. No job runs `cilium`, which needs root and a newer FRR than Ubuntu's.
        file: [changes, documents, import, minor-upgrade, plain-pulumi, restore, rotation, single-node, talos]
    env:
      ORRERY_TALOS_DRIVER: test/talos/qemu.sh
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      # For etcd, which the test of a restore needs.
      - uses: mamba-org/setup-micromamba@v2
      - name: Install QEMU, and allow KVM
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends qemu-system-x86 ovmf genisoimage dnsmasq-base
          echo 'KERNEL=="kvm", MODE="0666"' | sudo tee /etc/udev/rules.d/99-kvm.rules
          sudo udevadm control --reload-rules
          sudo udevadm trigger --settle --name-match=kvm
      - run: npm run test:talos -- ${{ matrix.file }}
      - name: Show the consoles of the nodes
        if: failure() || cancelled()
        run: tail --verbose --lines 300 ~/.cache/orrery-talos/nodes/*/console.log

  add-on-files:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        working-directory: test/talos
        run: |
          names=$(grep -lF ./support/platform.ts -- *.test.ts | jq -Rnc '[inputs | rtrimstr(".test.ts")]')
          echo "names=$names" >>"$GITHUB_OUTPUT"

  # Add-ons with their official images and charts, on two VMs with Cilium.
  add-ons:
    needs: add-on-files
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        file: ${{ fromJSON(needs.add-on-files.outputs.names) }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      - uses: mamba-org/setup-micromamba@v2
      - name: Install QEMU
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends qemu-system-x86 ovmf genisoimage dnsmasq-base
      - name: Run the test as root, for KVM and its namespaces
        run: |
          version=$(jq -r '.dependencies["@pulumi/kubernetes"]' package.json)
          sudo env "PATH=$PATH" npm run fleet -- exec pulumi plugin install resource kubernetes "$version"
          sudo env "PATH=$PATH" ORRERY_TALOS_DRIVER=test/talos/qemu.sh npm run test:talos -- ${{ matrix.file }}
      - name: Show the consoles of the nodes
        if: failure() || cancelled()
        run: sudo sh -c 'tail --verbose --lines 300 ~/.cache/orrery-talos/nodes/*/console.log'

  # A recovery from the bucket, with the official images and charts of the add-ons.
  worst-day:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      # For SeaweedFS.
      - uses: mamba-org/setup-micromamba@v2
      - run: npm run fleet -- exec pulumi plugin install resource kubernetes "$(jq -r '.dependencies["@pulumi/kubernetes"]' package.json)"
      - run: npm run test:talos -- worst-day
      - name: Show the console of the node
        if: failure() || cancelled()
        run: docker logs --tail 300 orrery-lunacp01

  # The tests that need neither Proxmox VE nor FRR 10. Their programs come from the controllers' own images.
  controllers:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - { file: admission }
          - { file: argocd, programs: argocd kustomize }
          - { file: autoscaler, programs: capi cluster-autoscaler }
          - { file: bucket }
          - { file: capsule, programs: capsule capsule-proxy }
          - { file: cluster-api-operator, programs: cluster-api-operator }
          - { file: cluster-deletion, programs: argocd capi ipam capmox }
          - { file: crossplane, programs: crossplane provider-kubernetes function-go-templating function-auto-ready addon-controller }
          - { file: delivery, programs: argocd source-controller helm-controller kustomize-controller }
          - { file: dex, programs: argocd dex kubectl-oidc_login }
          - { file: dns, programs: external-dns, packages: postgresql pdns-server pdns-backend-pgsql }
          - { file: kube-route, programs: addon-controller event-manager sveltos-agent }
          - { file: login }
          - { file: metrics, programs: prometheus promtool }
          - { file: openbao, programs: bao cert-manager-controller cert-manager-webhook }
          - { file: postgres, programs: cloudnative-pg }
          - { file: resolution, packages: postgresql pdns-server pdns-backend-pgsql pdns-recursor }
          - { file: secrets, programs: bao external-secrets }
          - { file: services, programs: bao, packages: postgresql }
          - { file: sveltos, programs: addon-controller }
          - { file: tenant-releases }
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          cache: false
      - uses: mamba-org/setup-micromamba@v2
      - name: Install the servers of Ubuntu, without starting them
        if: matrix.packages
        env:
          PACKAGES: ${{ matrix.packages }}
        run: |
          sudo systemctl mask pdns pdns-recursor postgresql
          sudo apt-get update
          xargs sudo apt-get install --yes --no-install-recommends <<<"$PACKAGES"
          printf '%s\n' /usr/lib/postgresql/*/bin >>"$GITHUB_PATH"
      - name: Install Kubernetes and the controllers
        env:
          PROGRAMS: ${{ matrix.programs }}
        run: |
          micromamba create --yes --prefix "$RUNNER_TEMP/tools" --channel conda-forge \
            kubernetes-server=1.34.3 kubernetes-client=1.34.3 kubernetes-helm=3.19.0 etcd=3.4.16 redis-server socat
          echo "$RUNNER_TEMP/tools/bin" >>"$GITHUB_PATH"
          while read -r program image path; do
            [[ " $PROGRAMS " == *" $program "* ]] || continue
            container=$(docker create "$image" unused)
            path=${path:-$(docker inspect --format '{{ .Path }}' "$container")}
            docker cp --follow-link "$container:$path" "$RUNNER_TEMP/tools/bin/$program"
          done <test/services/images.txt
      - name: Run the test as root, for its namespaces
        run: |
          # In a user namespace, root has no privileges on the files of other users.
          chmod o+x "$HOME"
          sudo env "PATH=$PATH" node tools/run.js node_modules/mocha/bin/mocha.js --no-config --forbid-pending --fail-zero \
            --require ./test/support/functions.ts --timeout 600000 --exit test/services/${{ matrix.file }}.test.ts
