name: website

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

jobs:
  # Runs the code of dependencies, so it cannot publish.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
          cache-dependency-path: tools/website/package-lock.json
      - run: node tools/website/build.ts
        env:
          WEBSITE_URL: ${{ vars.WEBSITE_URL }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: tools/website/dist

  publish:
    if: github.event_name == 'push' && vars.WEBSITE_URL != ''
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ vars.WEBSITE_URL }}
    steps:
      - uses: actions/deploy-pages@v5
