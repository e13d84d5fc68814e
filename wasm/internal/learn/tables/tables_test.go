package tables

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/teach/logtable"
)

const figure8c = "1 2 4 @4 | 1 2 | 1 2 | 1 | 1 3"

func TestEntryOnAMajorityIsLost(t *testing.T) {
	cell := logtable.Cell{Member: 1, Column: 1}
	entry := Do(&Command{Kind: CmdSolve, Text: figure8c}).Answers.Future.Members[cell.Member].Entries[cell.Column]
	if entry.Fate != logtable.Open || len(entry.Copies) != 3 {
		t.Fatalf("the entry is %+v, want an open one with 3 copies", entry)
	}

	lost := Do(&Command{Kind: CmdFuture, Text: figure8c, Member: entry.Overwriter, Entry: &cell}).Run
	if !slices.Equal(lost.Lost, entry.Copies) {
		t.Errorf("%s loses %v, want %v", lost.Title, lost.Lost, entry.Copies)
	}
	for m, terms := range lost.Steps[len(lost.Steps)-1].After {
		if slices.Contains(terms, 2) {
			t.Errorf("%s ends with the log %v, which still has the entry", logtable.Name(m), terms)
		}
	}
	if _, err := link.Parse(lost.Link); err != nil {
		t.Errorf("the lab can't open the run: %v", err)
	}

	kept := Do(&Command{Kind: CmdFuture, Text: figure8c, Member: entry.Committer, Entry: &cell}).Run
	if len(kept.Lost) > 0 {
		t.Errorf("%s loses %v", kept.Title, kept.Lost)
	}
}

func TestPracticeHidesTheAnswersUntilAnAttempt(t *testing.T) {
	c := Command{Kind: CmdPractice, Level: 6, Seed: "b1"}
	if r := Do(&c); r.Table == nil || r.Answers != nil {
		t.Errorf("without an attempt, the response is %+v", r)
	}
	c.Attempt = &logtable.Attempt{}
	if r := Do(&c); r.Answers == nil || !r.Feedback.Wrong.Winners {
		t.Errorf("for an attempt without winners, the response is %+v", r)
	}
}

// Anybody can edit the page's address, from which the commands come.
func TestEveryCommandGetsAResultOrAProblem(t *testing.T) {
	number := rapid.IntRange(-2, 8)
	seed := rapid.SampledFrom([]string{"1", "b1", "b", "bb1", "-1", ""})
	kinds := []CommandKind{CmdSolve, CmdHistory, CmdFuture, CmdPractice, "other"}
	texts := []string{figure8c, "1 | * | 1 2", "2 1 | 1 | 1", "- | - | -", "1 | 1", ""}

	rapid.Check(t, func(t *rapid.T) {
		r := Do(&Command{
			Kind: rapid.SampledFrom(kinds).Draw(t, "kind"), Text: rapid.SampledFrom(texts).Draw(t, "text"),
			Member: number.Draw(t, "member"), Level: number.Draw(t, "level"), Seed: seed.Draw(t, "seed"),
			Entry:   &logtable.Cell{Member: number.Draw(t, "row"), Column: number.Draw(t, "column")},
			Attempt: &logtable.Attempt{Winners: rapid.SliceOf(number).Draw(t, "winners"), Safe: number.Draw(t, "safe")},
		})
		hasResult := r.Table != nil || r.Run != nil
		if hasResult == (r.Problem != "") {
			t.Fatalf("the response is %+v", r)
		}
	})
}
