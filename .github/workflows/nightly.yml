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

  # Talos refuses to reboot, reset or upgrade in the containers of the job `real-talos` in ci.yml.
  talos-in-vms:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        # All files except `cilium`, which needs root and a newer FRR than Ubuntu's.
        file: [documents, import, minor-upgrade, plain-pulumi, restore, rotation, single-node, talos]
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
