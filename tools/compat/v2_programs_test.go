//go:build unix

package compat

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// Random requests get the same responses from etcd 3.5 and from castaway, and random watchers the same events. All
// programs use the same two servers, whose indexes stay equal.
func TestV2Programs(t *testing.T) {
	theirs, ours, outcomes := startTheirV2(t), startOurV2(t), map[string]int{}
	rapid.Check(t, func(t *rapid.T) {
		p := &v2Pair{t: t, ours: ours, theirs: theirs, outcomes: outcomes, replaced: map[string]bool{}}
		p.do("DELETE", "/r?recursive=true")
		watched := pick(t, "/r", generatePath(t))
		query := watched + "?wait=true&stream=true&recursive=" + pick(t, "true", "false")
		ourStream, theirStream := ours.open(t, "GET", query), theirs.open(t, "GET", query)
		for range 1 + uniformBelow(t, 60) {
			p.do(p.generateRequest())
		}
		p.do("GET", "/?recursive=true&sorted=true")
		p.do("DELETE", "/r?recursive=true")
		p.do("PUT", watched+"?value=end")
		p.compare(query, untilEnd(t, ourStream.Body), untilEnd(t, theirStream.Body))
	})
	t.Log(outcomes)
}

// v2Pair is the two servers while they run a program.
type v2Pair struct {
	t            *rapid.T
	ours, theirs v2Server
	index        int
	// replaced are the keys that a set has overwritten. Their createdIndex differs; see docs/reference/v2.md.
	replaced map[string]bool
	outcomes map[string]int
}

func generatePath(t *rapid.T) string {
	return "/r/" + strings.Join(rapid.SliceOfN(rapid.SampledFrom([]string{"a", "a", "b", "a-", "_h"}), 1,
		pick(t, 1, 2, 3)).Draw(t, "path"), "/")
}

func (p *v2Pair) generateRequest() (method, query string) {
	t, form := p.t, url.Values{"sorted": {"true"}}
	maybe := func(oneIn int, name string, values ...string) {
		if uniformBelow(t, oneIn) == oneIn-1 {
			form.Set(name, pick(t, values...))
		}
	}
	maybe(1, "value", "1", "2", "")
	maybe(4, "dir", "true")
	maybe(3, "recursive", "true")
	maybe(3, "ttl", "1000", "")
	maybe(6, "refresh", "true")
	if form.Has("refresh") {
		form.Set("value", "")
		form.Set("ttl", "1000")
	}
	maybe(4, "prevExist", "true", "false")
	maybe(4, "prevValue", "1", "2")
	maybe(6, "prevIndex", strconv.Itoa(p.index), strconv.Itoa(p.index-1), "0")
	return pick(t, "PUT", "PUT", "DELETE", "PUT", "GET", "POST", "DELETE"), generatePath(t) + "?" + form.Encode()
}

var (
	v2Outcome = regexp.MustCompile(`"(?:action|errorCode)":"?(\w+)`)
	v2File    = regexp.MustCompile(`(\{"key":"([^"]+)"[^{}]*"createdIndex":)\d+`)
)

func (p *v2Pair) do(method, query string) {
	want, index := p.theirs.send(p.t, method, query)
	if strings.Contains(want, `"cause":"nodePath`) {
		return // etcd 3.5 fails to update a directory
	}
	if strings.HasPrefix(want, "200") && strings.Contains(want, `"action":"set"`) {
		p.replaced[v2File.FindStringSubmatch(want)[2]] = true
	}
	got, _ := p.ours.send(p.t, method, query)
	p.compare(method+" "+query, got, want)
	p.index = max(p.index, index)
	p.outcomes[v2Outcome.FindStringSubmatch(want)[1]]++
}

func (p *v2Pair) compare(what, got, want string) {
	normal := func(response string) string {
		return v2File.ReplaceAllStringFunc(timeToLive.ReplaceAllString(response, "TTL"), func(node string) string {
			if parts := v2File.FindStringSubmatch(node); p.replaced[parts[2]] {
				return parts[1]
			}
			return node
		})
	}
	p.t.Log(what)
	if normal(got) != normal(want) {
		p.t.Fatalf("%s\netcd:\n%s\ncastaway:\n%s", what, want, got)
	}
}

func (s v2Server) open(t *rapid.T, method, query string) *http.Response {
	request, err := http.NewRequestWithContext(t.Context(), method, "http://"+s.address+"/v2/keys"+query, nil)
	must(t, err)
	response, err := http.DefaultClient.Do(request)
	must(t, err)
	t.Cleanup(func() { _ = response.Body.Close() })
	return response
}

func (s v2Server) send(t *rapid.T, method, query string) (text string, index int) {
	response := s.open(t, method, query)
	body, err := io.ReadAll(response.Body)
	must(t, err)
	index, err = strconv.Atoi(response.Header.Get("X-Etcd-Index"))
	must(t, err)
	return fmt.Sprintf("%d %d %s", response.StatusCode, index, body), index
}

// untilEnd returns the events of a stream. etcd sends the deletion of the watched key twice.
func untilEnd(t *rapid.T, stream io.Reader) (events string) {
	for lines := bufio.NewReader(stream); !strings.Contains(events, `"value":"end"`); {
		line, err := lines.ReadString('\n')
		must(t, err)
		if !strings.HasSuffix(events, line) {
			events += line
		}
	}
	return events
}
