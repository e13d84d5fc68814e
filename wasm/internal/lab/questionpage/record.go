package questionpage

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/session"
)

// Record plays the question in a scenario's text and returns its page. awaitIdle is as in [session.New].
func Record(text string, awaitIdle func()) (*Page, error) {
	sc, err := scenario.Parse(text)
	if err != nil {
		return nil, err
	}
	proof, hasProof := sc.Draft().Proof()
	if !hasProof {
		return nil, fmt.Errorf("the proof is missing: end a `say` line with # %s", scenario.ProofComment)
	}

	frames, proofIndex, err := recordFrames(text, int64(proof.At), awaitIdle)
	if err != nil {
		return nil, err
	}

	page := &Page{Proof: proofIndex}
	requests := frames[len(frames)-1].Strip.Requests
	for i := range frames {
		still := stillOf(&frames[i], requests)
		still.Lines = activeCommands(frames[:i+1])
		page.Stills = append(page.Stills, still)
	}
	page.Stills[proofIndex].Headline = proof.Caption
	if isInProgress(&frames[proofIndex]) {
		page.Stills[proofIndex+1].Title += " (continued)"
	}
	return page, addLeases(page.Stills, sc)
}

// recordFrames returns the frames of the stills, and the index of the frame at proofAt.
func recordFrames(text string, proofAt int64, awaitIdle func()) (frames []protocol.Frame, proofIndex int, err error) {
	lab := session.New(awaitIdle)
	defer lab.Close()
	do := func(c protocol.Command) protocol.Frame {
		f := lab.Do(c)
		for f.Result.IsPending {
			f = lab.Do(protocol.Command{Kind: protocol.CmdContinue})
		}
		if f.Result.Problem != nil {
			err = cmp.Or(err, errors.New(f.Result.Problem.Text))
		}
		return f
	}

	f := do(protocol.Command{Kind: protocol.CmdOpen, Text: text})
	proofIndex = -1
	for _, upcoming := splitStory(&f); len(upcoming) > 0 && err == nil; _, upcoming = splitStory(&f) {
		start := upcoming[0].Time
		containsProof := start <= proofAt && (len(upcoming) == 1 || proofAt < upcoming[1].Time)
		if containsProof {
			f = do(protocol.Command{Kind: protocol.CmdSeek, Time: proofAt})
			proofIndex = len(frames)
			frames = append(frames, f)
		}
		if !containsProof || isInProgress(&f) {
			f = do(protocol.Command{Kind: protocol.CmdFinish, Time: start})
			frames = append(frames, f)
		}
	}

	if err == nil && proofIndex < 0 {
		err = errors.New("the proof comes before the first action")
	}
	return frames, proofIndex, err
}

// splitStory divides the frame's story into the steps that have begun and those that haven't.
func splitStory(f *protocol.Frame) (begun, upcoming []protocol.Step) {
	i := slices.IndexFunc(f.Story, func(s protocol.Step) bool { return s.IsFuture })
	if i < 0 {
		return f.Story, nil
	}
	return f.Story[:i], f.Story[i:]
}

// isInProgress reports whether the frame's step has consequences that are yet to happen.
func isInProgress(f *protocol.Frame) bool { return f.Beat.Kind == protocol.BeatMove }

// stillOf converts a frame. requests lists those of the whole run.
func stillOf(f *protocol.Frame, requests []protocol.RequestSpan) Still {
	begun, _ := splitStory(f)
	step := begun[len(begun)-1]
	still := Still{
		At: f.Time, Headline: f.Headline.Text, Title: step.Title, Text: narrationOf(&step),
		Cluster: f.Cluster, Revisions: f.Store.Figures.Revisions, Readers: f.Store.Lanes,
	}

	// A timer that doesn't move would only distract.
	for i := range still.Cluster.Members {
		still.Cluster.Members[i].Elapsed = 0
	}
	if isInProgress(f) {
		still.Messages = slices.DeleteFunc(f.Flying, func(m raftplay.Message) bool { return m.Minor })
	}

	for _, card := range f.Cards {
		isOthers := func(r protocol.RequestSpan) bool { return r.Client != card.Client }
		own := lists.Without(requests, isOthers)
		if len(own) == 0 {
			continue
		}
		client := raftplay.Client{Name: card.Name, Requests: lastDuration(own, f.Time)}
		still.Cluster.Clients = append(still.Cluster.Clients, client)
		still.Statuses = append(still.Statuses, Status{card.Name, card.Status, card.Tone, card.Member})
	}
	return still
}

// activeCommands returns the lines of each command that was typed, or printed something, between the last two frames.
func activeCommands(frames []protocol.Frame) (lines []protocol.Line) {
	earlier := map[int][]protocol.Line{}
	if len(frames) > 1 {
		for _, step := range frames[len(frames)-2].Story {
			earlier[step.Number] = step.Lines
		}
	}

	for _, step := range frames[len(frames)-1].Story {
		if !slices.Equal(step.Lines, earlier[step.Number]) {
			lines = append(lines, step.Lines...)
		}
	}
	return lines
}

func narrationOf(step *protocol.Step) string {
	var sentences []string
	for _, note := range step.Notes {
		sentences = append(sentences, note.Text)
	}
	return strings.TrimSpace(strings.Join(append(sentences, step.Delay), " "))
}

// lastDuration returns a card's row with the duration of the client's latest request, or nil if that hasn't ended.
func lastDuration(requests []protocol.RequestSpan, now int64) []raftplay.Request {
	for _, r := range slices.Backward(requests) {
		if r.Span.From > now {
			continue
		}
		if r.Span.To == 0 || r.Span.To > now {
			return nil
		}
		return []raftplay.Request{{Text: "last request", Response: r.Span.Duration, Tone: raftplay.ToneRequest}}
	}
	return nil
}
