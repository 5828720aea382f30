# The targets that make a release. The Makefile includes this file.

URL    ?= https://example.com/ticdc-drain
DOCKER ?= docker
.PHONY: dist
dist: fetch-clients ## build the release files in build/dist: make dist [URL=download address] [DOCKER=podman; DOCKER= for no image]
	@sh manifests/dist.sh build/dist $(CACHE)/bin/helm $(URL) "$(DOCKER)"
