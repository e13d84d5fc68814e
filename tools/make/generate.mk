# The parts of `make generate`.

generate-code: ## The TypeScript types and catalogues that are derived from Go.
	go generate ./...

generate-screenshots: build ## The images of the README and of link previews.
	@$(NEED_BROWSER)
	$(NPM_WITH_BROWSER) screenshots
