# Pushing a tag publishes a release. Starting the workflow by hand is a dry run, which tests and builds the same files
# but publishes nothing. Follow "Releasing" in tools/README.md.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
  workflow_dispatch:
    inputs:
      tag:
        description: The tag to rehearse, such as v0.1.0
        required: true

permissions: {}

jobs:
  # A failure here stops the archives and the npm package. It can't stop the Go module, which the tag itself publishes.
  ci:
    uses: ./.github/workflows/ci.yml
    permissions:
      contents: read

  build:
    runs-on: ubuntu-24.04 # has zip
    timeout-minutes: 60
    permissions:
      contents: read
    env:
      TAG: ${{ inputs.tag || github.ref_name }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Tag the runner's clone for a dry run
        if: github.event_name == 'workflow_dispatch'
        run: git tag "$TAG"
      - run: tools/scripts/release "$TAG"
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: bin/dist
          if-no-files-found: error

  # Only these two jobs can publish, so they run none of the project's code. Each can be rerun alone.
  archives:
    if: github.event_name == 'push'
    needs: [ci, build]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - run: gh release create "$GITHUB_REF_NAME" ./* --verify-tag --notes "$NOTES"
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
          NOTES: See the [changelog](${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}/CHANGELOG.md).

  npm:
    if: github.event_name == 'push'
    needs: [ci, build]
    runs-on: ubuntu-24.04
    permissions:
      id-token: write # npm trusts this workflow by its file name, so there is no stored token
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          registry-url: https://registry.npmjs.org
      # Only an existing package can have a trusted publisher.
      - run: |
          if npm view castaway name 2>&1 | grep -qw E404; then
            echo "::warning::The package isn't on npm yet. Publish this version by hand, as tools/README.md describes."
          else
            npm publish ./castaway-*.tgz
          fi
