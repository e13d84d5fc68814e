package grade

import (
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/raftsim/link"
)

// taskLinks returns the link at which each student in ids works or, if there are no IDs, the link for everybody.
func taskLinks(task assignment, ids []string, o options) (*report, error) {
	seeded, hasSeed := task.(seededAssignment)
	var seed uint64
	if hasSeed {
		seed = seeded.commonSeed()
	}

	if len(ids) == 0 {
		if o.seedFromID {
			return nil, errors.New("with --seed-from-id, each student has their own link: list their IDs as arguments")
		}
		address, err := taskURL(task, seed, o.base)
		return &report{rows: [][]string{{address}}, summary: "1 link, for all students."}, err
	}

	out := &report{summary: english.Count(len(ids), "link") + "."}
	out.addRow("id", "link")
	for _, id := range ids {
		id = strings.TrimSpace(id)
		if id == "" || strings.EqualFold(path.Ext(id), ".csv") || strings.HasSuffix(id, "/") {
			return nil, fmt.Errorf("%q isn't an ID: with --links, list the students' IDs as arguments", id)
		}

		var err error
		if o.seedFromID {
			if seed, err = seeded.studentSeed(id); err != nil {
				return nil, err
			}
		}
		address, err := taskURL(task, seed, o.base)
		if err != nil {
			return nil, err
		}
		out.addRow(id, address)
	}
	return out, nil
}

func taskURL(task assignment, seed uint64, base string) (string, error) {
	page, fragment, err := task.link(seed)
	if err != nil {
		return "", err
	}
	address, err := pageURL(base, page)
	if err != nil {
		return "", fmt.Errorf("--base must be the address of the playground, such as https://example.org/: %w", err)
	}
	if len(address+fragment) > link.MaxText {
		return "", fmt.Errorf("%w: shorten the task", link.ErrTooLarge)
	}
	return address + fragment, nil
}

// sitePages are the pages at the top of the playground, without ".html".
var sitePages = []string{"index", "lab", "learn", "lessons", "logs", "bugs", "terminal"}

// pageURL returns the address of a page, given that of the playground's folder or of any page at its top.
func pageURL(base, page string) (string, error) {
	base, _, _ = strings.Cut(strings.TrimSpace(base), "#")
	u, err := url.Parse(base)
	if err != nil {
		return "", err
	}
	if u.RawQuery == "figure" {
		u.RawQuery = "" // it would hide everything but the diagram
	}

	folder, name := path.Split(u.Path)
	stem, isPage := strings.CutSuffix(name, ".html")
	isAbsolute := u.Scheme == "file" || (u.Host != "" && (u.Scheme == "http" || u.Scheme == "https"))
	switch {
	case base == "":
		return "", errors.New("the flag is missing")
	case !isAbsolute && (base != name || !isPage):
		return "", fmt.Errorf("%q doesn't begin with https:// or http://", base)
	case isPage && strings.HasPrefix(stem, "castaway"): // the single file contains every page
	case isPage && slices.Contains(sitePages, stem):
		u.Path = folder + page
	case isPage:
		return "", fmt.Errorf("%s isn't one of its main pages", name)
	case slices.Contains(sitePages, name):
		return "", fmt.Errorf(`%q could be a page or a folder, so add ".html" or "/"`, name)
	default:
		u.Path = strings.TrimSuffix(u.Path, "/") + "/" + page
	}
	return u.String(), nil
}
