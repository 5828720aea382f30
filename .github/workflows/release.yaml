# Tests, publishes and signs the version that a tag names. This workflow has not run yet: see CONTRIBUTING.md.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yaml

  publish:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write # the release and its files
      packages: write # the image and the charts
      id-token: write # cosign signs as this workflow, without a key
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # for git describe
          persist-credentials: false
      - run: make check-tag TAG="$GITHUB_REF_NAME"
      - uses: sigstore/cosign-installer@v4.0.0
      - run: make dist DOCKER=buildah URL="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME"
      - uses: docker/login-action@v3 # skopeo, Helm and cosign read Docker's credentials
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - run: make publish DIST=build/dist REGISTRY="ghcr.io/${GITHUB_REPOSITORY_OWNER,,}"
      - run: make sign
      - run: make github-release
        env:
          GH_TOKEN: ${{ github.token }}
