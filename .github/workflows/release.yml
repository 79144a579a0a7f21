# Publishes the packages, the container image and the manual of a tag. See docs/contributing/releases.md.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  full-suite:
    uses: ./.github/workflows/full.yml

  release:
    needs: full-suite
    runs-on: ubuntu-latest
    timeout-minutes: 120 # six platforms and the image, without a build cache
    permissions:
      contents: write # the GitHub release
      packages: write # the image
    env:
      TAG: ${{ github.ref_name }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: make check-tag
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache: false # a release uses nothing that another workflow has compiled
      - name: Name the image
        run: echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}" >>"$GITHUB_ENV"
      - run: make packages
      - run: make image
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          make publish
      - run: bin/fairlead help --site bin/site
      - uses: actions/upload-pages-artifact@v4
        with:
          path: bin/site

  manual:
    needs: release
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write # proves to Pages that the site comes from this workflow
    environment: github-pages
    steps:
      - uses: actions/deploy-pages@v4
